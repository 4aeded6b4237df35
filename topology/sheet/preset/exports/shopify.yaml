# An order's first row has its facts. Further rows have only Name, Email, Created at and the line.
- name: shopify
  title: Shopify's orders export
  marks: [Financial Status, Fulfillment Status, Lineitem quantity, Lineitem name, Lineitem price, Lineitem sku,
    Accepts Marketing, Refunded Amount, Paid at, Fulfilled at]
  at_least: 4
  never: [Amount Refunded, Lineitem variant, Channel Type] # Squarespace has copied the other names
  needs: [Name | Id, Created at | Paid at, Total | Lineitem price]
  spellings:
    Name: [Order Name, Order Number, Order]
    Id: [Order ID]
    Cancelled at: [Canceled at]
    Payment Reference: [Payment ID]
  derived:
    # Excel rounds an id to 5.37518E+12, which many orders share.
    Shopify's id: [{except: {Id: &rounded ["*E+*", "*000000"]}, of: [Id]}]
    order name: [{of: [Name, Id]}]
    amount paid:
      - {where: {Financial Status: [refunded]}, except: {Refunded Amount: &zero ["", "0", "0.0", "0.00", "0,00"]},
        of: [Refunded Amount]}
      - {where: {Financial Status: [paid, refunded, partially_refunded]}, of: [Total]}
      - {where: {Financial Status: [partially_paid]}, except: {amount owed: [""]}, of: [Total]}
      # Whatever the status says, what was refunded had been captured.
      - {except: {Refunded Amount: *zero}, of: [Refunded Amount]}
    amount owed:
      - {where: {Outstanding Balance: ["-*"]}}
      - {where: {Financial Status: [partially_paid]}, except: {Outstanding Balance: *zero}, of: [Outstanding Balance]}
      # An order that an app created as paid has no transaction, so all of it is outstanding.
      - {where: {Financial Status: [paid, partially_refunded]}, except: {Outstanding Balance: *zero},
        call: unless_equal, of: [Outstanding Balance, Total]}
    amount refunded: [{except: {Refunded Amount: *zero}, of: [Refunded Amount]}]
    gateway:
      - {where: {Payment Method: ["Cash + *", "* + Cash + *"]}, value: cash}
      - {call: last_gateway, of: [Payment Method]}
    payment terms:
      - {where: {method's terms: [on_delivery]}, value: on_delivery}
      - {except: {Payment Terms Name: [""]}, value: on_invoice}
      - {of: [method's terms]}
    method's terms: [{call: payment_terms, of: [Payment Method]}]
    origin: [{call: shopify_origin, of: [Source]}]
    # If any later line needs shipping, the order has a shipping method.
    shipping terms:
      - {where: {Lineitem requires shipping: ["false"], Shipping Method: [""]}, except: {Total: [""]}, value: no parcel}
    address:
      - call: address_hash
        of: [Shipping Address1, Shipping Address2, Shipping City, Shipping Zip, Shipping Country]
    second payment: [{call: other_reference_1, of: [Payment References, Payment Reference]}]
    third payment: [{call: other_reference_2, of: [Payment References, Payment Reference]}]
    coupon code: [{call: first_of_list, of: [Discount Code]}]
  mappings:
    - rows: orders
      columns:
        order_id: Shopify's id
        order_key: order name
        created_at: Created at | Paid at
        paid_at: Paid at
        dispatched_at: Fulfilled at
        cancelled_at: Cancelled at
        currency: Currency
        total: Total
        shipping: Shipping
        tax: Taxes
        discount: Discount Amount
        paid: "{amount paid} - {amount owed}"
        refunded: amount refunded
        method: gateway
        merchant_reference: Payment Reference
        email: Email
        channel: Source
        coupon: coupon code
        country: Shipping Country | Billing Country
        billing_country: Billing Country
        shipping_country: Shipping Country
        shipping_address_hash: address
        terms.payment: payment terms
        terms.origin: origin
        terms.shipping: shipping terms
        items.product_id: Lineitem sku | Lineitem name
        items.name: Lineitem name
        items.quantity: Lineitem quantity
        items.price: Lineitem price
      values:
        # The export has a gateway's title, and the webhooks its name.
        method: {Shopify Payments: shopify_payments, PayPal Express Checkout: paypal, PayPal: paypal, Stripe: stripe,
          Gift Card: gift_card, Cash: cash, Amazon Pay: amazon_payments, Shop Cash: shop_cash}
        terms.shipping: {no parcel: none}
      statuses:
        Financial Status: {paid: [paid], partially_refunded: [paid], refunded: [paid, refunded], partially_paid: [],
          authorized: [], pending: [], unpaid: [], due: [], overdue: [], voided: [], expired: [], "": []}
        Fulfillment Status: {fulfilled: [dispatched], partial: [dispatched], "*": [], "": []}
        Payment Method: {"*Bogus Gateway*": [ignored], "*": [], "": []}
      ids:
        order.created: "shopify:{Shopify's id}:created"
        order.cancelled: "shopify:{Shopify's id}:cancelled"
    # These only let a provider's further payments find the order, such as that for an added item.
    - rows: orders
      except: {second payment: [""]}
      columns: {order_id: Shopify's id, order_key: order name, merchant_reference: second payment}
    - rows: orders
      except: {third payment: [""]}
      columns: {order_id: Shopify's id, order_key: order name, merchant_reference: third payment}
  notes:
    - lacks: Id
      text: The export has no column Id, so orders are known by their names. Shopify's webhooks for the same orders
        would count again.
    - where: {Id: *rounded}
      text: &damaged A spreadsheet program has rounded the orders' ids, so orders are known by their names. Shopify's
        webhooks for the same orders would count again. To avoid that, import the file as Shopify wrote it.
    - except: {amount refunded: [""]}
      text: The export doesn't say when an order was refunded, so refunds count on the day of the order.
    - where: {Financial Status: [partially_paid], amount paid: [""]}
      text: Some orders are partly paid, but the export doesn't say how much. They count as unpaid.
    - where: {Outstanding Balance: ["-*"]}
      text: Some orders have a negative Outstanding Balance, because the customer overpaid or an item was removed. They
        count as captured for no more than their Total.
    - where: {Financial Status: [authorized, pending, voided, expired]}
      except: {amount refunded: [""]}
      text: Some orders have a refund, but aren't marked as paid. They count as captured for what was refunded.
    - where: {Financial Status: [paid, partially_refunded]}
      except: {amount owed: [""]}
      text: Some orders are marked as paid, but have an Outstanding Balance. That part doesn't count as captured.
    - where: {Financial Status: [paid], amount owed: [""]}
      except: {Outstanding Balance: ["", "0", "0.0", "0.00", "0,00", "-*"]}
      text: Some orders are marked as paid, but their whole total is outstanding, as when an app creates them. They
        count as captured.

- name: shopify-transactions
  title: Shopify's transaction history
  marks: [Order, Name, Kind, Gateway, Created At]
  at_least: 5
  needs: [Status, Amount]
  derived:
    Shopify's id: [{except: {Order: *rounded}, of: [Order]}]
    transaction:
      - {where: {Gateway: [bogus]}, value: no money moved}
      - {where: {Kind: [sale, capture], Status: [success]}, value: payment}
      - {where: {Kind: [refund, change], Status: [success]}, value: refund}
      - {where: {Kind: [sale, authorization, emv_authorization], Status: [failure, error]}, value: decline}
      - {where: {Kind: [sale, authorization, emv_authorization, capture, void, refund]}, value: no money moved}
      - {of: [Kind]}
  mappings:
    - rows: payments
      where: {transaction: [payment, decline]}
      summaries: true
      columns: &transaction
        order_id: Shopify's id
        order_key: Name
        time: Created At
        amount: Amount
        currency: Currency
        method: Gateway
      statuses:
        transaction: {payment: [paid], decline: [failed]}
    - rows: refunds
      where: {transaction: [refund]}
      summaries: true
      columns: *transaction
    - rows: ignored
      where: {transaction: [no money moved]}
      reason: authorizations, voids, tests and pending transactions
  notes:
    - text: The transaction history has payments and refunds, but no orders. Import it together with the orders export.
    - where: {Order: *rounded}
      text: *damaged
    - where: {transaction: [decline]}
      text: The export has no ids for declines. Shopify's webhooks for the same declines would count again.

- name: shopify-payouts
  title: an export of Shopify Payments' payouts or transactions
  marks: [Payout Date, Payout Status, Available On, Card Source, Presentment Amount, Reserved Funds, Retried Amount]
  at_least: 3
  refusal: which has only the money that went through Shopify Payments, and not the orders' totals or lines; in
    Shopify's admin, choose Orders > Export instead

- name: shopify-products
  title: Shopify's product or inventory export
  marks: [Handle, Body (HTML), Option1 Name, Option1 Value, Variant SKU, Variant Price, Variant Grams, HS Code]
  at_least: 4
  refusal: &orders which has no orders; in Shopify's admin, choose Orders > Export instead

- name: shopify-customers
  title: Shopify's customer export
  marks: [Accepts Email Marketing, Accepts SMS Marketing, Accepts Marketing, Total Spent, Total Orders, Tax Exempt,
    Province Code, Default Address Province Code]
  at_least: 4
  refusal: *orders
