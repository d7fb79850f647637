# Prints the progress of each node as JSON lines, which carbonio-check fleet reads.
from __future__ import annotations

DOCUMENTATION = """
name: progress
type: stdout
short_description: Prints the progress of each node as JSON lines
description: Each line has a host, its task, the state of the task, and the error message if the task failed.
"""

import json
import os
import sys

from ansible import context
from ansible.parsing.vault import PromptVaultSecret
from ansible.plugins.callback import CallbackBase


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "carbonio.check.progress"

    def __init__(self, *args, **kwargs):
        super().__init__(*args, **kwargs)
        # Ansible prints the stages that the action plugin announces, and would keep them in its buffer.
        sys.stdout.reconfigure(line_buffering=True)

    def set_play_context(self, play_context):
        self.passwords = {"ask_pass": play_context.password, "become_ask_pass": play_context.become_pass}

    def v2_playbook_on_play_start(self, play):
        # Print the typed passwords in the order of Ansible's prompts, because the playbook that cleans up
        # after Ctrl-C needs them again. They are printed only into the pipe of carbonio-check fleet.
        if "CARBONIO_CHECK_RUN" not in os.environ:
            return
        typed = [password or "" for option, password in self.passwords.items() if context.CLIARGS.get(option)]
        typed += [secret.bytes for _, secret in play.get_loader()._vault.secrets or [] if isinstance(secret, PromptVaultSecret)]
        print(json.dumps({"typed": [os.fsdecode(answer) for answer in typed]}), flush=True)

    def v2_runner_on_start(self, host, task):
        # The run's directory may exist as soon as the action plugin has started.
        print_event(host, task, "", {"directory_state": "present"} if task.action == "carbonio.check.node" else {})

    def v2_runner_on_ok(self, result):
        print_event(result._host, result._task, "ok", result._result)

    def v2_runner_on_skipped(self, result):
        # The action plugin is skipped only with --check, which creates no directory.
        print_event(result._host, result._task, "skipped", {"directory_state": "absent"})

    def v2_runner_on_failed(self, result, ignore_errors=False):
        print_event(result._host, result._task, "failed", result._result)

    def v2_runner_on_unreachable(self, result):
        print_event(result._host, result._task, "unreachable", result._result)


def print_event(host, task, state, result):
    event = {
        "host": host.get_name(),
        "task": result.get("activity", task.name),
        "state": state,
        "why": str(result.get("msg", "")),
        "silent_seconds": result.get("silent_seconds", 0),
        "directory": result.get("directory_state", ""),
    }
    # The line is one write, because another thread prints the stages that the action plugin announces.
    print(json.dumps(event) + "\n", end="", flush=True)
