"""The action plugin carbonio.check.node runs carbonio-check on a node.

It is internal to the role carbonio.check.observe, whose variables it reads. It uses only /bin/sh
on the node, with the functions in the role's file node.sh. A run takes these SSH commands:

1. Find the program and create the run's directory. This is a separate command so that a login
   that hangs can be given up long before the deadline.
2. Copy the program, unless it is installed or was kept.
3. If the request holds secrets, ask the program for the node's stage and roles.
4. Run the program and clean up.

A task has these arguments:

step       prepare, observe, listen, stop_listening, benchmark or clean_up
place      the stdout_lines of an earlier step. Without it, the step starts with commands 1 and 2
arguments  additional arguments for the program
output     the file on the control node that receives the program's output
clean_up   whether to clean up after a successful step. A failed step always cleans up

The request is not an argument, because it may hold secrets and Ansible can log arguments.
The program on the control node decides which of these secrets a node gets, and ssh
decides whether the node's host key is verified.
Tasks set "timeout: 0", because the plugin limits each command itself.
"""

from __future__ import annotations

import base64
import collections
import contextlib
import fcntl
import gzip
import json
import os
import re
import shlex
import signal
import subprocess
import time
import uuid

from ansible import constants
from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

# The limit for a command that takes only a moment on a working node.
SHORT_COMMAND_SECONDS = 120
# The time that a node gets after the deadline to send its results, and again to clean up.
GRACE_SECONDS = 15

# The check control.nodes recognises this message by its first words.
UNVERIFIED_KEY_MESSAGE = (
    "the SSH host key is not verified, so the node did not get the secrets that its checks need; "
    "verify and store the key with ssh -o StrictHostKeyChecking=ask"
)

# sudo's "sorry, you must have a tty to run sudo". Its translations keep these two words, in either order.
# The pattern must not match "no tty present and no askpass program specified", which is about a password.
REQUIRETTY_PATTERN = re.compile(r"^sudo: (?=.*tty)(?=.*sudo)", re.IGNORECASE | re.MULTILINE)
# The form of a name, an address or a number. It excludes lists, mappings and templates, which may hold anything.
PLAIN_VALUE = re.compile(r"[^\[{}\n]{0,255}")
# The lines in the output of "ssh -G" that say whether ssh accepts an unknown host key, and where it stores that key.
ACCEPTS_UNKNOWN_KEYS_PATTERN = re.compile(r"^stricthostkeychecking (false|no|accept-new)$", re.MULTILINE)
KNOWN_HOSTS_FILES_PATTERN = re.compile(r"^userknownhostsfile (?!none$)(.+)$", re.MULTILINE)

# A Reply is the result of one shell function.
Reply = collections.namedtuple("Reply", "stdout stderr status")


class NodeTimeout(BaseException):
    """A command took too long. This is not an Exception, because Ansible's ssh plugin would retry that."""

    def __init__(self, activity, seconds):
        super().__init__(f"the node did not respond within {seconds} s")
        self.activity = activity
        self.seconds = seconds


class ActionModule(ActionBase):
    _VALID_ARGS = frozenset(("step", "place", "arguments", "output", "clean_up"))

    def run(self, tmp=None, task_vars=None):
        self._supports_check_mode = False
        result = super().run(tmp, task_vars)

        self.task_vars = task_vars
        self.request = self.variable("carbonio_check_given")
        if task_vars["inventory_hostname"] in self.request.get("not_nodes", []):
            return dict(result, changed=False, directory_state="removed", stdout_lines=[])

        self.keep = "keep" if boolean(self.variable("carbonio_check_keep"), strict=False) else "remove"
        self.total_seconds = int(float(self.variable("carbonio_check_time")))
        self.deadline = float(self.variable("carbonio_check_end", time.time() + self.total_seconds))
        self.program, self.directory = self._task.args.get("place") or (None, None)
        # The state of the run's directory, for the callback plugin: absent, present, removed or left.
        self.directory_state = "present" if self.directory else "absent"

        steps = {
            "prepare": self.prepare,
            "observe": self.observe,
            "listen": self.listen,
            "stop_listening": self.stop_listening,
            "benchmark": self.benchmark,
            "clean_up": self.clean_up,
        }
        try:
            if self.request.get("needs_known_host_keys"):
                self.require_known_host_key()
            else:
                self.keep_unknown_host_key_unknown()
            steps[self._task.args["step"]]()
        except (AnsibleError, NodeTimeout, OSError) as error:
            result.update(describe_failure(error))
            if self.directory_state == "present":
                with contextlib.suppress(AnsibleError, NodeTimeout, OSError):
                    self.clean_up()

        if self.request.get("needs_known_host_keys") and self.directory_state != "present":
            # The shared connection would outlive an unattended run by a minute, and systemd would kill it.
            with contextlib.suppress(AnsibleError, OSError):
                self._connection.reset()

        result.update(changed=False, directory_state=self.directory_state)
        if self.directory:
            result.update(rc=0, stdout_lines=[self.program, self.directory])
        return result

    def variable(self, name, default=None):
        return self._templar.template(self.task_vars[name]) if name in self.task_vars else default

    # The steps.

    def prepare(self):
        """Creates the run's directory and provides the program, unless an earlier step has done so."""
        if self.directory:
            return
        if constants.DEFAULT_KEEP_REMOTE_FILES:
            raise AnsibleError("keep_remote_files (ANSIBLE_KEEP_REMOTE_FILES) must be off, because it would leave secrets on the node")

        program = self.request["program"]
        longest_run = int(self.variable("carbonio_check_longest", self.total_seconds)) + SHORT_COMMAND_SECONDS
        control_node = self.variable("carbonio_check_control") or "any"
        call = [
            "prepare", program["version"], program["digest"], program["architecture"],
            self.request["run"], longest_run, control_node, self.keep,
        ]

        seconds = min(self.seconds_to_prepare(), SHORT_COMMAND_SECONDS)
        self.announce("login")
        (reply,) = self.call_functions("Log in and find the program", seconds, [call])
        self.program, self.directory, *needs_copy = successful_output(reply).splitlines()
        self.directory_state = "present"

        if needs_copy:
            self.copy_program()

    def observe(self):
        self.complete_inventory()
        self.prepare()
        self.announce("checks")
        request = self.narrow_request()
        # At its deadline the program exits and prints the results so far. Status 130 means that it was interrupted.
        seconds = self.seconds_left()
        arguments = ["observe", "--brief", *self.node_arguments(f"--deadline={seconds}s")]
        self.run_program(request, arguments, seconds + GRACE_SECONDS, good_statuses=(0, 130))
        self.redact_output()

    def listen(self):
        self.complete_inventory()
        self.prepare()
        self.announce("ports")
        # The deadline makes the listener release its ports even if nobody stops it.
        deadline = f"--deadline={self.seconds_left() + 3 * GRACE_SECONDS}s"
        arguments = ["listen", "--brief", *self.node_arguments(deadline, self.directory)]
        self.run_program(self.public_request(), arguments, min(self.seconds_to_prepare(), SHORT_COMMAND_SECONDS))

    def stop_listening(self):
        self.finish_step(["stop_listener", self.directory], self.seconds_to_finish())

    def benchmark(self):
        self.announce("benchmark")
        # The request holds only the keys of the measured bucket. The statuses 1 and 3 are verdicts.
        arguments = ["s3bench", "--brief", *self.node_arguments("--output=json")]
        self.run_program(self.request, arguments, self.total_seconds, good_statuses=(0, 1, 3))

    def clean_up(self):
        self.directory_state = "left"
        (reply,) = self.call_functions("Clean up", self.seconds_to_finish(), [self.clean_up_call()])
        successful_output(reply)
        self.directory_state = "removed"

    # The parts of the steps.

    def complete_inventory(self):
        """Adds what only Ansible knows to the request's inventory. The first node's process finds it for all."""
        path = os.path.join(self.variable("carbonio_check_folder"), ".inventory")
        additions = json.loads(create_once(path, lambda: json.dumps(self.inventory_additions()).encode()))
        self.request = {**self.request, "additions": additions}

    def inventory_additions(self):
        hosts = [host for host in self.task_vars["groups"]["all"] if host not in self.request.get("not_nodes", [])]
        chosen = set(self.task_vars["ansible_play_hosts_all"])
        additions = {"excluded": [host for host in hosts if host not in chosen]}

        if wanted := self.request.get("variables"):
            additions["evaluated"] = {host: evaluate_variables(self.task_vars["hostvars"][host], wanted) for host in hosts}
        return additions

    def announce(self, stage):
        """Tells carbonio-check fleet what the node is doing. Ansible has no callback for the parts of a task."""
        if "CARBONIO_CHECK_RUN" in os.environ:
            Display().display(json.dumps({"host": self.task_vars["inventory_hostname"], "stage": stage}), screen_only=True)

    def copy_program(self):
        self.announce("copy")
        packed = pack_once(os.path.expanduser(self.variable("carbonio_check_program")), self.request["run"])

        # The rename keeps an incomplete copy from being run. After an error the rest of the input is read,
        # because Ansible would otherwise report a broken pipe instead of that error.
        script = '{ gzip -d > "$1" && chmod 0700 "$1" && mv "$1" "$2"; } || { cat > /dev/null; exit 1; }'
        command = shlex.join(["/bin/sh", "-c", script, "sh", self.directory + "/carbonio-check.new", self.program])

        result = self.execute("Copy the program", self.seconds_to_prepare(), command, packed)
        if result["rc"] != 0:
            raise AnsibleError("could not copy the program to the node: " + describe_output(result))

    def run_program(self, request, arguments, seconds, good_statuses=(0,)):
        """Runs the program as the step's main call. This is the only way in which a secret reaches a node."""
        with self.verified_connection() if request.get("private") else contextlib.nullcontext():
            self.finish_step(self.program_call(request, arguments), seconds, good_statuses)

    def program_call(self, request, arguments):
        return ["run_program", encode_request(request), self.directory, self.program, *arguments]

    def node_arguments(self, *arguments):
        return ["--as", self.task_vars["inventory_hostname"], *arguments, *self._task.args.get("arguments", [])]

    def public_request(self):
        """Returns the request without secrets."""
        if not self.request.get("private"):
            return self.request
        return json.loads(self.run_on_control_node(self.request, "narrow"))

    def narrow_request(self):
        """Returns the request with only the secrets that this node's checks use, which depends on what is installed there."""
        if not self.request.get("private"):
            return self.request

        seconds = self.seconds_left()
        call = self.program_call(self.public_request(), ["brief", "scope", *self.node_arguments(f"--deadline={seconds}s")])
        (reply,) = self.call_functions("Find the installed components", seconds + GRACE_SECONDS, [call])

        scope = base64.b64encode(successful_output(reply).encode(errors="replace")).decode()
        return json.loads(self.run_on_control_node({**self.request, "node_scope": scope}, "narrow", *self.node_arguments()))

    def redact_output(self):
        """Removes the configuration's secrets from the saved output. The node cannot do that for those that it did not get."""
        # The command fleet does that itself, and keeps no files.
        if "output" in self._task.args and "carbonio_check_brief" not in self.task_vars:
            self.run_on_control_node({}, "redact", *self.variable("carbonio_check_config_options"), "--", self._task.args["output"])

    def run_on_control_node(self, request, *arguments):
        """Runs a subcommand of "carbonio-check brief" with the request, and returns its output."""
        command = [os.path.expanduser(self.variable("carbonio_check_program")), "brief", *map(str, arguments)]
        result = subprocess.run(command, input=encode_request(request), capture_output=True, encoding="utf-8", check=False)
        return successful_output(Reply(result.stdout, result.stderr, result.returncode))

    def clean_up_call(self):
        return ["clean_up", self.request["run"], self.keep]

    def finish_step(self, call, seconds, good_statuses=(0,)):
        """Makes the step's main call and saves its output. If the task cleans up, the same SSH command does that."""
        if boolean(self._task.args.get("clean_up", False)):
            reply, cleanup = self.call_functions(self._task.name, seconds, [call, self.clean_up_call()])
            self.directory_state = "removed" if cleanup.status == 0 else "left"
            if cleanup.status != 0:
                Display().warning(f"could not clean up on {self.task_vars['inventory_hostname']}: {cleanup.stderr}")
        else:
            (reply,) = self.call_functions(self._task.name, seconds, [call])

        output = successful_output(reply, good_statuses)
        if "output" in self._task.args:
            with open(self._task.args["output"], "w", encoding="utf-8", errors="replace", opener=open_private) as file:
                file.write(output)

    # The time limits. Every command needs one, because Ansible itself waits forever.

    def seconds_left(self):
        return max(1, int(self.deadline - time.time()))

    def seconds_to_prepare(self):
        # When listening, all nodes wait for the slowest one, so half of the time is reserved for the checks.
        is_listening = boolean(self.variable("carbonio_check_listen"), strict=False)
        return max(1, self.seconds_left() - (self.total_seconds // 2 if is_listening else 0))

    def seconds_to_finish(self):
        return min(self.seconds_left() + GRACE_SECONDS, SHORT_COMMAND_SECONDS)

    # The transport.

    def require_known_host_key(self):
        """Makes ssh verify the node's host key, whatever ansible.cfg, the inventory and ssh's configuration say."""
        # A local connection would also run the checks in the sandbox of the control node's service, where they go wrong.
        if self._connection.transport != "ssh":
            raise AnsibleError(f"--unattended logs in only with ssh, so remove ansible_connection={self._connection.transport}")

        self.override_ssh_options("-o", "StrictHostKeyChecking=yes")

    def keep_unknown_host_key_unknown(self):
        """Keeps ssh from storing a host key that it accepts unseen. That key would pass for a verified one from then on."""
        if self._connection.transport != "ssh":
            return

        # With -G, ssh prints the options in effect, and does not connect. A wrapper of ssh may refuse that.
        options = ""
        with self.restoring_ssh_options(), contextlib.suppress(AnsibleError), time_limit("Log in", self.seconds_to_finish()):
            self.override_ssh_options("-G")
            options = self._connection.exec_command("true", sudoable=False)[1].decode(errors="replace")

        # ssh reads all of these files, and writes to the first.
        files = KNOWN_HOSTS_FILES_PATTERN.search(options)
        if files and ACCEPTS_UNKNOWN_KEYS_PATTERN.search(options):
            self.override_ssh_options("-o", "UserKnownHostsFile=/dev/null " + files[1])

    @contextlib.contextmanager
    def verified_connection(self):
        """Makes the commands in the enclosed block fail, before they send anything, unless ssh knows the node's host key."""
        transport = self._connection.transport
        if transport == "local":
            yield
            return
        if transport != "ssh":
            raise AnsibleError(f"the node's checks need secrets, which are sent only with ssh, so remove ansible_connection={transport}")

        with self.restoring_ssh_options():
            # A shared connection may have been opened without the verification. -S overrides the user's -S, but only as the
            # last one, and means something else to sftp. A lower LogLevel would hide ssh's reason.
            self.override_ssh_options(
                "-o", "StrictHostKeyChecking=yes", "-o", "NoHostAuthenticationForLocalhost=no",
                "-o", "ControlPath=none", "-o", "LogLevel=ERROR",
            )
            self._connection.set_option("ssh_extra_args", (self._connection.get_option("ssh_extra_args") or "") + " -S none")
            try:
                yield
            except AnsibleError as error:
                if "Host key verification failed" not in str(error):
                    raise
                raise AnsibleError(UNVERIFIED_KEY_MESSAGE) from None

    def override_ssh_options(self, *arguments):
        # ssh uses the first value of an option, and Ansible puts ssh_args first.
        self._connection.set_option("ssh_args", f"{shlex.join(arguments)} {self._connection.get_option('ssh_args') or ''}")

    @contextlib.contextmanager
    def restoring_ssh_options(self):
        saved = {name: self._connection.get_option(name) for name in ("ssh_args", "ssh_extra_args")}
        try:
            yield
        finally:
            for name, value in saved.items():
                self._connection.set_option(name, value)

    def call_functions(self, activity, seconds, calls):
        """Calls functions of node.sh in one SSH command, and returns a Reply for each call."""
        marker = f"<{uuid.uuid4().hex}>"
        with open(self._find_needle("files", "node.sh"), encoding="utf-8") as file:
            script = file.read()
        script += "; ".join(shlex.join(map(str, ["report", marker, *call])) for call in calls) + "\n"

        result = self.execute(activity, seconds, "/bin/sh -s", script.encode())

        # Each call prints four markers. If there is a terminal, it has changed the line endings.
        fields = result["stdout"].replace("\r\n", "\n").split(marker)
        if len(fields) != 4 * len(calls) + 1:
            result["stdout"] = fields[0]
            raise AnsibleError(describe_output(result))
        return [Reply(fields[i], fields[i + 1], int(fields[i + 2])) for i in range(1, len(fields), 4)]

    def execute(self, activity, seconds, command, stdin):
        """Runs a command on the node with the given standard input."""
        command = f"{self._compute_environment_string()} {command}".lstrip()
        with time_limit(activity, seconds):
            if not self._is_pipelining_enabled("new"):
                return self.execute_without_pipelining(command, stdin)
            result = self._low_level_execute_command(command, in_data=stdin)

        if result["rc"] != 0 and REQUIRETTY_PATTERN.search(result["stderr"]):
            raise AnsibleError(
                "sudo requires a terminal (requiretty), and Ansible's pipelining has none; "
                "add -e ansible_ssh_pipelining=false to Ansible's options, which follow -- in carbonio-check fleet"
            )
        return result

    def execute_without_pipelining(self, command, stdin):
        """Passes the input in a temporary file, as Ansible does for a module. This is for su and for sudo's requiretty."""
        try:
            directory = self._make_tmp_path()
            path = self._connection._shell.join_path(directory, "carbonio-check-" + self.request["run"])
            self._transfer_data(path, stdin)
            self._fixup_perms2((directory, path))

            result = self._low_level_execute_command(f"{command} < {shlex.quote(path)}")
            self._remove_tmp_path(directory)
            return result
        finally:
            # After an error Ansible would remove the directory without a time limit. The step's cleanup removes it instead.
            self._connection._shell.tmpdir = None


@contextlib.contextmanager
def time_limit(activity, seconds):
    """Raises NodeTimeout in the enclosed block when the time is over."""

    def on_alarm(_signal, _frame):
        raise NodeTimeout(activity, seconds)

    previous_handler = signal.signal(signal.SIGALRM, on_alarm)
    signal.alarm(seconds)
    try:
        yield
    finally:
        signal.alarm(0)
        signal.signal(signal.SIGALRM, previous_handler)


def evaluate_variables(host_variables, wanted):
    """Returns the wanted variables of one host as text. Variables that may hold a secret are not read."""
    names = set(host_variables)
    values = {name: wanted["placeholder"] for name in wanted["names_only"] if name in names}

    for name in names.intersection(wanted["values"]):
        # A variable that cannot be evaluated is left out. The error is dropped, because it may quote a vault.
        with contextlib.suppress(Exception):
            value = str(host_variables[name])
            if PLAIN_VALUE.fullmatch(value):
                values[name] = value
    return values


def pack_once(program, run):
    """Returns the compressed program, which is a third as large. The size matters because all nodes copy it at once."""

    def pack():
        with open(program, "rb") as source:
            return gzip.compress(source.read(), compresslevel=1)

    # Ansible removes its local temporary directory when it exits.
    return create_once(os.path.join(constants.DEFAULT_LOCAL_TMP, f"carbonio-check-{run}.gz"), pack)


def create_once(path, create_content):
    """Returns the content of a file that all nodes share.

    Each node has a separate Ansible process. The first one that needs the file creates it, and the others wait.
    """
    with open(os.path.join(constants.DEFAULT_LOCAL_TMP, os.path.basename(path) + ".lock"), "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.exists(path):
            with open(path + ".new", "wb", opener=open_private) as file:
                file.write(create_content())
            os.rename(path + ".new", path)

    with open(path, "rb") as file:
        return file.read()


def encode_request(request):
    return base64.b64encode(json.dumps(request).encode()).decode()


def open_private(path, flags):
    return os.open(path, flags, 0o600)


def successful_output(reply, good_statuses=(0,)):
    """Returns the output of a shell function, or raises its error."""
    if reply.status not in good_statuses:
        raise AnsibleError(reply.stderr.strip() or f"carbonio-check exited with status {reply.status} and no message")
    return reply.stdout


def describe_output(result):
    """Returns the reason why an SSH command failed. It may be on either stream, and the other may hold a banner."""
    output = "\n".join(filter(None, (result["stderr"].strip(), result["stdout"].strip())))
    return output or f"the shell on the node exited with status {result['rc']} and no message"


def describe_failure(error):
    """Returns the task result for an error."""
    message = str(error).strip()
    if isinstance(error, NodeTimeout):
        return {"failed": True, "msg": message, "activity": error.activity, "silent_seconds": error.seconds}

    if isinstance(error, AnsibleConnectionFailure):
        # ssh prints nothing when a shared connection ends.
        if message.endswith("reached over ssh:"):
            message += " the connection was lost"
        return {"unreachable": True, "msg": message}

    return {"failed": True, "msg": message}
