# The export plugins of WebToffee and SkyVerge, and Advanced Order Export. They name the same fields differently.
- name: woocommerce
  title: a WooCommerce orders export
  marks: [order_currency, shipping_tax_total, fee_total, fee_tax_total, cart_discount, order_number_formatted,
    refunded_total, wt_import_key, line_item_1, Product Item 1 Quantity, coupon_items, shipping_items,
    refund_items, download_permissions, payment_method_title, billing_address_1, customer_user,
    Order Total Amount, Order Subtotal Amount, Order Shipping Amount, Order Refund Amount, Order Total Tax Amount,
    Cart Discount Amount, Email (Billing), First Name (Billing), Country Code (Billing), Quantity (- Refund),
    Order Total Amount, Order Number, Order Status, Last Name (Billing), Phone (Billing), City (Billing),
    City (Shipping)]
  at_least: 4
  never: [billing_period, subscription_status]
  needs: [order_number | order_id, order_date, order_total | item_price, status]
  spellings:
    order_id: [Order ID]
    order_number: [Order Number]
    order_date: [Order Date, date]
    paid_date: [Paid Date, date_paid]
    completed_date: [Completed Date, date_completed]
    status: [order_status, Order Status]
    order_total: [Order Total Amount, Order Total, total]
    refunded_total: [Order Refund Amount]
    shipping_total: [Order Shipping Amount]
    discount_total: [cart_discount, Cart Discount Amount]
    tax_total: [Order Total Tax Amount]
    order_currency: [Currency]
    payment_method: [Payment Method]
    payment_method_title: [Payment Method Title]
    transaction_id: [Transaction ID]
    customer_id: [customer_user, Customer User ID]
    customer_ip_address: [Customer IP address]
    created_via: [Created Via, _created_via, "meta:_created_via"]
    parent_id: [parent_order_id, parent_order, order_parent, post_parent, Parent Order ID, Parent Order, Parent ID, Parent]
    billing_email: [Email (Billing), customer_email]
    billing_country: [Country Code (Billing)]
    shipping_country: [Country Code (Shipping)]
    shipping_address_1: [Address 1 (Shipping)]
    shipping_address_2: [Address 2 (Shipping)]
    shipping_city: [City (Shipping)]
    shipping_postcode: [Postcode (Shipping)]
    item_product_id: [Product Id]
    item_sku: [SKU]
    item_name: [Item Name, Product Name]
    item_quantity: [Quantity, Quantity (- Refund)]
    item_price: [Item Cost]
  derived:
    # Without a plugin for order numbers, the number is the id.
    WooCommerce's id: [{of: [order_id, order_number]}]
    # Renewals, later installments, upsells and refunds can have a parent too, but their money is their own.
    parent order:
      - {where: {created_via: ["*subscription*", "*deposit*", "*upstroke*"]}, value: ""}
      - {where: {order_total: ["-*"]}, value: ""}
      - {except: {parent_id: ["", "0"]}, of: [parent_id]}
    sub-order:
      - {except: {parent order: [""]}, where: {created_via: &marketplaces [dokan, "*vendor*"]}, value: "yes"}
      - {lacks: parent_id, where: {created_via: *marketplaces}, value: "yes"}
    payment terms: [{call: payment_terms, of: [payment_method, payment_method_title]}]
    payment state:
      - {except: {paid_date: [""]}, value: paid}
      - {where: {status: [completed, wc-completed]}, value: paid}
      - {where: {status: [processing, wc-processing]}, except: {payment terms: [on_delivery]}, value: paid}
      - {lacks: paid_date, where: {status: [refunded, wc-refunded]}, value: paid}
      - {lacks: paid_date, except: {refunds so far: &zero ["", "0", "0.0", "0.00", "0,00"]}, value: paid}
      - {where: {status: [failed, wc-failed]}, except: {payment terms: [on_delivery]}, value: failed}
    refunds so far:
      - {except: {refunded_total: [""]}, call: unsigned, of: [refunded_total]}
      - {call: packed_refunds, of: [refund_items]}
    amount refunded:
      - {where: {payment state: [paid]}, except: {refunds so far: *zero}, of: [refunds so far]}
      - {where: {payment state: [paid], status: [refunded, wc-refunded]}, of: [order_total]}
    refund time: [{except: {amount refunded: [""]}, call: packed_date, of: [refund_items]}] # the newest is first
    # Without a total, the lines are added up, and their prices may already be reduced.
    amount off: [{except: {order_total: [""]}, of: [discount_total]}]
    customer: [{except: {customer_id: ["0"]}, of: [customer_id]}]
    buyer:
      - {where: {customer_id: ["0"]}, value: guest}
      - {except: {customer_id: [""]}, value: account}
    coupon code:
      - {except: {Coupon Code: [""]}, of: [Coupon Code]}
      - {call: packed_coupon, of: [coupon_items]}
    address:
      - call: address_hash
        of: [shipping_address_1, shipping_address_2, shipping_city, shipping_postcode, shipping_country]
  mappings:
    - rows: orders
      columns:
        order_id: order_number_formatted | order_number | order_id
        created_at: order_date
        paid_at: paid_date
        dispatched_at: completed_date
        currency: order_currency
        total: order_total
        shipping: shipping_total
        tax: tax_total
        discount: amount off
        refunded: amount refunded
        refunded_at: refund time
        method: payment_method | payment_method_title
        payment_id: transaction_id
        shipment_id: WooCommerce's id
        customer_id: customer
        email: billing_email
        client.ip: customer_ip_address
        channel: created_via
        coupon: coupon code
        country: shipping_country | billing_country
        billing_country: billing_country
        shipping_country: shipping_country
        shipping_address_hash: address
        terms.payment: payment terms
        terms.buyer: buyer
        items.product_id: item_product_id | item_sku | item_name
        items.name: item_name
        items.quantity: item_quantity
        items.price: item_price
      statuses:
        status: &statuses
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
        payment state: &payment {paid: [paid], failed: [failed], "": []}
      ids: &ids
        order.created: "woocommerce:{WooCommerce's id}:created"
        order.cancelled: "woocommerce:{WooCommerce's id}:cancelled"
        payment.failed: "woocommerce:{WooCommerce's id}:failed"
        shipment.dispatched: "woocommerce:{WooCommerce's id}:completed"
  packed_items: true
  sub_orders: {id: WooCommerce's id, parent: parent order, mark: sub-order}
  notes:
    - where: {refund time: [""]}
      except: {amount refunded: [""]}
      text: The export doesn't say when an order was refunded, so refunds count on the day of the order.
    - where: {amount refunded: [""]}
      except: {refunds so far: *zero}
      text: Some orders are refunded, but have no payment date. Neither a payment nor the refund counts.
    - where: {amount refunded: [""], payment state: [""], status: [refunded, wc-refunded], refunds so far: *zero}
      text: Some orders have the status refunded, but no payment date and no refunded amount. They count as unpaid.
    - lacks: paid_date
      text: &unpaid The export doesn't say whether an order was paid. Completed and refunded orders count as paid, and
        so do processing ones, unless the export shows that they are cash on delivery.
    - where: {payment state: [failed]}
      text: &declines The export has no ids for declines. Webhooks for the same declines would count again.

# A row is an order, or one of its refunds with negative net sales.
- name: woocommerce-analytics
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
      - {where: {Net Sales: *zero, Items sold: ["0", "-*"]}, value: nothing}
      - {value: order}
    payment state:
      - {where: {Status: ["*completed", "*processing", "*refunded"]}, value: paid}
      - {where: {Status: ["*failed"]}, value: failed}
    coupon code: [{call: first_of_list, of: [Coupon(s)]}]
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
        Status: *statuses
        payment state: *payment
      ids: *ids
    - rows: refunds
      where: {entry: [refund]}
      summaries: true
      columns: {order_id: "Order #", time: Date, amount: Net Sales}
    - rows: ignored
      where: {entry: [nothing]}
      reason: rows without net sales, such as refunds of shipping
  notes:
    - text: The report has net sales, without shipping and tax. An export plugin gives the full totals.
    - text: *unpaid
    - where: {payment state: [failed]}
      text: *declines

- name: woocommerce-products
  title: WooCommerce's product export
  marks: [Is featured?, Visibility in catalog, Visibility in catalogue, In stock?, Backorders allowed?,
    Sold individually?, Date sale price starts, Allow customer reviews?]
  at_least: 3
  refusal: &orders which has no orders; in WordPress, choose Analytics > Orders > Download instead

- name: woocommerce-customers
  title: the customers report of WooCommerce Analytics
  marks: [Username, Last Active, Date Registered, Sign Up, Total Spend, AOV, Country / Region]
  at_least: 5
  refusal: *orders

- name: woocommerce-revenue
  title: the revenue report of WooCommerce Analytics
  marks: [Date, Orders, Gross sales, Returns, Coupons, Net sales, Taxes, Total sales]
  at_least: 8
  refusal: which has sums for each day, but no orders; in WordPress, choose Analytics > Orders > Download instead
