apiVersion: csmr/v3
kind: Composition
metadata: {name: composition-name}
services:
  accounts: {machine: account}
  jobs: {machine: queue}
compose:
  api:
    extend: accounts
    operations:
      pay:
        summary: Takes money from an account, and leaves a job that gives it to another one.
        in: {from: string, to: string, amount: long}
        steps:
          - {call: accounts.get-balance, with: {key: $in.to}}    # refuses a receiver that is no valid key
          - {id: paid, call: accounts.withdraw, with: {key: $in.from, amount: $in.amount}}
          - {call: jobs.enqueue, with: {queue: payments, body: {to: $in.to, amount: $in.amount}}}
        return: $paid.result
expose: [api, jobs]
