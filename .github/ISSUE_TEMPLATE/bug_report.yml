name: Bug report
description: Report a false alarm, a missed problem, a fix that does not work, or a crash.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: |
        Issues are public. The output contains no passwords, but it does contain your host names and IP addresses, so read it
        before you post it. To report a vulnerability, follow SECURITY.md instead.

  - type: dropdown
    id: kind
    attributes:
      label: What went wrong?
      options:
        - A check reports a problem that does not exist
        - A real problem is not reported
        - A result is unknown
        - A fix does not work or does harm
        - The program crashes or hangs
        - Something else
    validations:
      required: true

  - type: input
    id: version
    attributes:
      label: Version
      description: Paste the output of `carbonio-check version`.
    validations:
      required: true

  - type: input
    id: platform
    attributes:
      label: Platform
      description: Give the Carbonio release and edition, the operating system, and the number of nodes.
      placeholder: Carbonio 26.9 Community Edition, Ubuntu 24.04, 1 node
    validations:
      required: true

  - type: textarea
    id: report
    attributes:
      label: Command and output
      description: Run the check again with `--verbose`, and paste the command and its output.
      render: text
    validations:
      required: true

  - type: textarea
    id: expected
    attributes:
      label: Expected result
      description: >-
        Describe the real state of the server. `carbonio-check explain CHECK` shows commands that check it by hand;
        their output is the best evidence.
    validations:
      required: true

  - type: textarea
    id: bundle
    attributes:
      label: Support bundle
      description: >-
        Add `--bundle report.tar.gz` to the command, and attach the file. It lets us reproduce the result without
        access to your server. If the program hangs, attach the output of `--debug` instead.
