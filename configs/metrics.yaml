# The built-in metrics. docs/reference/metrics.md explains the keys.
# `weir topology` and GET /v1/metrics list the active metrics.

defaults:
  windows:
    - {every: 1m, keep: 48h}
    - {every: 1h, keep: 90d}
    - {every: 1d, keep: 20y}
  grace: 24h
  max_series: 10000

metrics:
  # Orders

  - name: orders
    help: Orders placed.
    unit: orders
    on: order.created
    value: count
    labels: [region, country, channel, currency]

  - name: gmv
    help: Gross merchandise value, the sum of order totals at the time of ordering.
    on: order.created
    value: sum(total)
    labels: [region, country, channel, currency]

  - name: customers
    help: Distinct customers who placed an order. Guests count by their email address.
    unit: customers
    on: order.created
    value: distinct(customer)
    labels: [region, country]

  - name: items_sold
    help: Units ordered.
    unit: items
    on: order.created
    each: item
    value: sum(quantity)
    labels: [category, currency]

  - name: item_revenue
    help: Revenue (price times quantity) from the items ordered.
    on: order.created
    each: item
    value: sum(price*quantity)
    labels: [category, currency]

  - name: top_products
    help: Best-selling products by units ordered.
    unit: items
    on: order.created
    each: item
    value: top(product_id by quantity)
    labels: [category]

  - name: cancellations
    help: Orders cancelled.
    unit: orders
    on: order.cancelled
    value: count
    labels: [region, cancel_reason]

  - name: buying_sessions
    help: >-
      Number and duration of buying sessions. A session is a run of orders by one customer, at most 30 minutes apart.
    on: order.created
    session: {by: customer_id, gap: 30m}
    value: quantiles(seconds of session)
    labels: [region]

  # Payments

  - name: payments_attempted
    help: Payments attempted.
    unit: payments
    on: payment.attempted
    value: count
    labels: [method, region, country]

  - name: payments_authorized
    help: Payments authorized.
    unit: payments
    on: payment.authorized
    value: count
    labels: [method, region, country]

  - name: payments_captured
    help: Payments captured.
    unit: payments
    on: payment.captured
    value: count
    labels: [method, region, country]

  - name: payments_failed
    help: Failed payments, by decline code.
    unit: payments
    on: payment.failed
    value: count
    labels: [method, region, country, decline_code]

  - name: payments_unanswered
    help: Payment attempts with no result yet. A spike suggests an outage at the payment provider.
    unit: payments
    on: payment.unanswered
    value: count
    labels: [method, region, country]

  - name: revenue
    help: Total amount captured.
    on: payment.captured
    value: sum(amount)
    labels: [method, region, country, currency]

  - name: time_to_pay
    help: Time from order to payment capture.
    on: payment.captured
    value: quantiles(seconds since created)
    labels: [region, country]

  - name: refunds
    help: Amount and number of refunds.
    on: payment.refunded
    value: sum(amount)
    labels: [method, region, currency]

  - name: disputes
    help: Amount and number of disputed payments.
    on: payment.disputed
    value: sum(amount)
    labels: [method, region, currency]

  - name: disputes_closed
    help: Amount and number of disputes that were won, lost or withdrawn.
    on: payment.dispute_closed
    value: sum(amount)
    labels: [dispute_outcome, method, region, currency]

  - name: fraud_warnings
    help: Payments that the issuer reported as fraud, before any dispute.
    unit: payments
    on: payment.fraud_warning
    value: count
    labels: [method, region, country]

  # Shipments

  - name: shipments_dispatched
    help: Parcels handed to a carrier.
    unit: shipments
    on: shipment.dispatched
    value: count
    labels: [carrier, region, country]

  - name: deliveries
    help: Parcels delivered, by whether they met the promised date (or the carrier's estimate, if no date was promised).
    unit: shipments
    on: shipment.delivered
    value: count
    labels: [carrier, region, country, on_time]

  - name: time_to_ship
    help: Time from order to dispatch.
    on: shipment.dispatched
    value: quantiles(seconds since created)
    labels: [carrier, region, country]

  - name: time_to_deliver
    help: Time from order to delivery, for each parcel.
    on: shipment.delivered
    value: quantiles(seconds since created)
    labels: [carrier, region, country]

  - name: time_to_complete
    help: Time from order to delivery of the last parcel.
    on: shipment.delivered
    where: complete == true
    value: quantiles(seconds since created)
    labels: [region, country]

  # Order funnel

  - name: funnel
    help: >-
      Orders that reached each stage (created, paid, dispatched, fully delivered), counted in the window in which they
      were created.
    unit: orders
    on: funnel
    value: count
    labels: [stage, region, country]
    grace: 90d                  # an order can reach a stage weeks after the window it is counted in

  # Derived

  - name: aov
    help: Average order value, for orders with a known total.
    unit: money
    ratio:
      over: [{metric: gmv}]
      under: [{metric: gmv, of: count}]   # only orders with a known total

  - name: conversion
    help: Share of the orders placed in a window that were paid in full.
    ratio:
      over: [{metric: funnel, where: stage == paid}]
      under: [{metric: funnel, where: stage == created}]

  - name: cancellation_rate
    help: Cancellations as a share of orders placed.
    ratio:
      over: [{metric: cancellations}]
      under: [{metric: orders}]

  - name: payment_success_rate
    help: Captured payments as a share of all captured, failed and unanswered payments.
    ratio:
      over: [{metric: payments_captured}]
      under: [{metric: payments_captured}, {metric: payments_failed}, {metric: payments_unanswered}]

  - name: on_time_rate
    help: Share of parcels delivered on time, among parcels with a promised or estimated date.
    ratio:
      over: [{metric: deliveries, where: on_time == true}]
      under: [{metric: deliveries, where: on_time == true}, {metric: deliveries, where: on_time == false}]

  - name: refund_rate
    help: Amount refunded as a share of the amount captured.
    ratio:
      over: [{metric: refunds}]
      under: [{metric: revenue}]
