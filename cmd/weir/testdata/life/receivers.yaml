# Switches on the tasks for holds, the events of cases, and digests. Without orders, they send nothing.
verdicts:
  webhook: {url: "http://127.0.0.1:1/holds", secret_file: testdata/life/holds.key}
webhooks:
  - {name: desk, url: "http://127.0.0.1:1/cases", events: [cases, daily_digest]}
