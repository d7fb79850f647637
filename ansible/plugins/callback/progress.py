# Says in JSON lines how far each node is, for carbonio-check fleet.
from __future__ import annotations

DOCUMENTATION = """
name: progress
type: stdout
short_description: How far each node is, in JSON lines
description: Each line has a host, its task, how that ended, and if it failed, why.
"""

import json
import os

from ansible import context
from ansible.parsing.vault import PromptVaultSecret
from ansible.plugins.callback import CallbackBase


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "carbonio.check.progress"

    def set_play_context(self, play_context):
        self.passwords = {"ask_pass": play_context.password, "become_ask_pass": play_context.become_pass}

    def v2_playbook_on_play_start(self, play):
        # What was typed, in the order of Ansible's questions: the playbook that cleans up after
        # Ctrl-C asks them again. It is said only into the pipe of carbonio-check fleet.
        if "CARBONIO_CHECK_RUN" not in os.environ:
            return
        typed = [password or "" for option, password in self.passwords.items() if context.CLIARGS.get(option)]
        typed += [secret.bytes for _, secret in play.get_loader()._vault.secrets or [] if isinstance(secret, PromptVaultSecret)]
        print(json.dumps({"typed": [os.fsdecode(answer) for answer in typed]}), flush=True)

    def v2_runner_on_start(self, host, task):
        self.say(host, task, "")

    def v2_runner_on_ok(self, result):
        self.say(result._host, result._task, "ok")

    def v2_runner_on_skipped(self, result):
        self.say(result._host, result._task, "skipped")

    def v2_runner_on_failed(self, result, ignore_errors=False):
        self.say(result._host, result._task, "failed", reason(result._result))

    def v2_runner_on_unreachable(self, result):
        self.say(result._host, result._task, "unreachable", reason(result._result))

    def say(self, host, task, state, why=""):
        print(json.dumps({"host": host.get_name(), "task": task.name, "state": state, "why": why}), flush=True)


def reason(result):
    why = ""
    for key in ("stderr", "module_stderr", "msg"):
        why = why or str(result.get(key) or "").strip()
    if why.startswith("Traceback"):
        why = why.splitlines()[-1]
    if why.endswith("reached over ssh:"):  # ssh says nothing when a connection that it shares ends
        why += " the connection was lost"
    if result.get("rc") == 127:  # why Ansible found no Python is only among its warnings
        why = "; ".join([why] + [warning(w) for w in result.get("warnings") or []])
    return why


def warning(w):
    return str(getattr(getattr(w, "event", None), "msg", w))  # an object since ansible-core 2.19
