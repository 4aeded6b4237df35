# Switches on the tasks for holds and for the events of cases. Without orders, they send nothing.
verdicts:
  webhook: {url: "http://127.0.0.1:1/holds", secret_file: testdata/life/holds.key}
webhooks:
  - {name: desk, url: "http://127.0.0.1:1/cases", events: [cases]}
