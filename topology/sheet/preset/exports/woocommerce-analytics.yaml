# A row is an order, or one of its refunds with negative net sales. If the server wrote the report, each row also has
# its order's full total as the shop displays it, followed by what is left of it after refunds: "€64.80 €54.80".
title: the orders report of WooCommerce Analytics
marks: ["Order #", Customer type, Product(s), Items sold, Coupon(s), Net Sales, Attribution]
at_least: 5
needs: ["Order #", Date, Status, Net Sales]
spellings:
  Net Sales: [N. Revenue, Net Revenue]
  Displayed total: [N. Revenue (formatted), Net Sales (formatted)]
derived:
  first amount: [{of: [Displayed total], pattern: '^[^\d-]*(\d(?:[.,''\pZ]?\d)*)'}]
  # A currency symbol separates the two amounts.
  second amount: [{of: [Displayed total], pattern: '^[^\d-]*\d[\d.,''\pZ]*[^\d.,''\pZ(][^\d(]*(\d(?:[.,''\pZ]?\d)*)'}]
  plain amount: [{call: plain_number, of: [first amount]}]
  full total: [{call: unless_thousandfold, of: [plain amount, Net Sales]}] # as if a shop's 3 decimals were thousands
  total left: [{except: {full total: [""]}, call: plain_number, of: [second amount]}]
  total before refunds: [{except: {total left: [""]}, of: [full total]}]
  all refunds: [{except: {total left: [""]}, of: ["Order #"]}]
  net refund: [{where: {total left: [""]}, of: [Net Sales]}]
  WooCommerce's id: [{of: ["Order #"]}]
  entry:
    - {where: {Net Sales: ["*-*"]}, value: refund}
    - where: &empty {Net Sales: ["", "0", "0.0", "0.00", "0,00"], Items sold: ["0", "-*"]}
      except: {total left: [""]}
      value: refund
    - {where: *empty, value: nothing}
    - {value: order}
  payment state:
    - {where: {Status: ["*completed", "*processing", "*refunded"]}, value: paid}
    - {where: {Status: ["*failed"]}, value: failed}
  coupon code: [{of: [Coupon(s)], pattern: "([^,]*)"}]
mappings:
  - rows: orders
    lacks: Displayed total
    where: {entry: [order]}
    columns:
      order_id: "Order #"
      created_at: Date
      total: Net Sales
      shipment_id: "Order #"
      coupon: coupon code
      items.quantity: Items sold
      items.total: Net Sales
    statuses: &statuses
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
    ids: &ids
      order.created: "woocommerce:{WooCommerce's id}:created"
      order.cancelled: "woocommerce:{WooCommerce's id}:cancelled"
      payment.failed: "woocommerce:{WooCommerce's id}:failed"
      shipment.dispatched: "woocommerce:{WooCommerce's id}:completed"
  - rows: refunds
    lacks: Displayed total
    where: {entry: [refund]}
    summaries: true
    columns: {order_id: "Order #", time: Date, amount: Net Sales}
  - rows: orders
    has: Displayed total
    where: {entry: [order]}
    columns:
      order_id: "Order #"
      created_at: Date
      total: full total | Net Sales
      shipment_id: "Order #"
      coupon: coupon code
      items.quantity: Items sold
      items.total: Net Sales
    statuses: *statuses
    ids: *ids
    decimal_mark: "."
  - rows: refunds
    has: Displayed total
    where: {entry: [refund]}
    summaries: true
    columns:
      order_id: "Order #"
      refund_id: all refunds
      time: Date
      total: "{total before refunds} - {total left} | net refund"
    decimal_mark: "."
  - rows: ignored
    where: {entry: [nothing]}
    reason: rows without net sales, such as refunds of shipping
notes:
  - where: {full total: [""]}
    text: The report has net sales, without shipping and tax. An export plugin gives the full totals.
  - except: {total left: [""]}
    text: All refunds of an order count on the day of one of them.
  - text: The export doesn't say whether an order was paid. Completed and refunded orders count as paid, and
      so do processing ones, unless the export shows that they are cash on delivery.
  - where: {payment state: [failed]}
    text: The export has no ids for declines. Webhooks for the same declines would count again.
samples:
  - files: [woocommerce-analytics.csv]
    answers: {currency: GBP}
    figures: 3 orders; GBP 145.00 ordered, 125.00 captured, 35.00 refunded
    notes: [has net sales]
  - files: [woocommerce-analytics.server.csv]
    answers: {currency: EUR}
    figures: 4 orders; EUR 1404.77 ordered, 1404.77 captured, 1260.00 refunded
    notes: ["!has net sales"]
  - files: [woocommerce-analytics.three-decimals.csv]
    answers: {currency: KWD}
    figures: 1 order; KWD 10.250 ordered, 10.250 captured, 0.000 refunded
    notes: [has net sales]
