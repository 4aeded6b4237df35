name: Bug report
description: A wrong figure, an error, or something else that doesn't work as the manual says
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >-
        Issues are public. Leave out customers' data, keys and tokens. To report a vulnerability, follow the security
        policy instead.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: For a wrong figure, give both values, and say where the right one comes from.
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: How can we see it?
      description: The commands or clicks, and a few made-up events or rows that show the problem.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `weir version`.
    validations:
      required: true
  - type: dropdown
    id: installation
    attributes:
      label: How does weir run?
      options: [weir up, weir process and weir serve on Kafka]
  - type: textarea
    id: log
    attributes:
      label: Log, and the output of weir doctor
      render: text
