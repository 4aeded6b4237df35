# A row is an order, or one of its refunds with negative net sales.
title: the orders report of WooCommerce Analytics
marks: ["Order #", Customer type, Product(s), Items sold, Coupon(s), Net Sales, Attribution]
at_least: 5
needs: ["Order #", Date, Status, Net Sales]
spellings:
  Net Sales: [N. Revenue, Net Revenue]
derived:
  WooCommerce's id: [{of: ["Order #"]}]
  entry:
    - {where: {Net Sales: ["*-*"]}, value: refund}
    - {where: {Net Sales: ["", "0", "0.0", "0.00", "0,00"], Items sold: ["0", "-*"]}, value: nothing}
    - {value: order}
  payment state:
    - {where: {Status: ["*completed", "*processing", "*refunded"]}, value: paid}
    - {where: {Status: ["*failed"]}, value: failed}
  coupon code: [{of: [Coupon(s)], pattern: "([^,]*)"}]
mappings:
  - rows: orders
    where: {entry: [order]}
    columns:
      order_id: "Order #"
      created_at: Date
      total: Net Sales
      shipment_id: "Order #"
      coupon: coupon code
      items.quantity: Items sold
      items.total: Net Sales
    statuses:
      Status:
        completed: [dispatched]
        wc-completed: [dispatched]
        cancelled: [cancelled]
        wc-cancelled: [cancelled]
        "*processing": []
        "*pending*": []
        "*on-hold": []
        on hold: []
        "*failed": []
        "*refunded": []
        "*pre-ordered": []
        "*draft": [ignored]
        trash: [ignored]
      payment state: {paid: [paid], failed: [failed], "": []}
    ids:
      order.created: "woocommerce:{WooCommerce's id}:created"
      order.cancelled: "woocommerce:{WooCommerce's id}:cancelled"
      payment.failed: "woocommerce:{WooCommerce's id}:failed"
      shipment.dispatched: "woocommerce:{WooCommerce's id}:completed"
  - rows: refunds
    where: {entry: [refund]}
    summaries: true
    columns: {order_id: "Order #", time: Date, amount: Net Sales}
  - rows: ignored
    where: {entry: [nothing]}
    reason: rows without net sales, such as refunds of shipping
notes:
  - text: The report has net sales, without shipping and tax. An export plugin gives the full totals.
  - text: The export doesn't say whether an order was paid. Completed and refunded orders count as paid, and
      so do processing ones, unless the export shows that they are cash on delivery.
  - where: {payment state: [failed]}
    text: The export has no ids for declines. Webhooks for the same declines would count again.
samples:
  - files: [woocommerce-analytics.csv]
    answers: {currency: GBP}
    figures: 3 orders; GBP 145.00 ordered, 125.00 captured, 35.00 refunded
