# The three downloads describe the same orders. Totals come from the orders, lines from the order items, and refunds
# from the payments.
- name: etsy-items
  title: Etsy's sold order items
  marks: [Sale Date, Item Name, Item Total, Listing ID, Order Shipping, Order Sales Tax, Date Paid, Listings Type,
    Ship Zipcode, Variations]
  at_least: 5
  never: [Order Total]
  needs: [Order ID, Sale Date, Item Total | Price]
  spellings:
    Order Shipping: [Order Delivery, Order Postage]
    Shipping Discount: [Delivery Discount, Postage Discount]
    Discount Amount: [Coupon Discount]
    Date Shipped: [Date Posted, Date Dispatched]
    Ship Country: [Delivery Country]
  mappings:
    - rows: lines
      columns:
        order_id: Order ID
        created_at: Sale Date
        paid_at: Date Paid
        dispatched_at: Date Shipped
        currency: Currency
        shipping: Order Shipping
        tax: "{Order Sales Tax} + {VAT Paid by Buyer}"
        discount: "{Discount Amount} + {Shipping Discount}"
        coupon: Coupon Code
        country: Ship Country
        shipping_country: Ship Country
        items.id: Transaction ID
        items.product_id: Listing ID | SKU | Item Name
        items.name: Item Name
        items.quantity: Quantity
        items.price: Price
        items.total: Item Total
      constants: &etsy {channel: etsy, method: etsy, terms.origin: marketplace}
      date_order: month-first
  notes:
    - text: The order items lack refunds, and the tax that Etsy collects. For those, import the Etsy Payments sales with
        them.

- name: etsy
  title: Etsy's sold orders
  marks: [Sale Date, Buyer User ID, Number of Items, Order Value, Order Net, Card Processing Fees,
    Adjusted Order Total, InPerson Discount, Ship Zipcode]
  at_least: 4
  needs: [Order ID, Sale Date, Order Total | Order Value]
  spellings:
    Shipping: [Delivery, Postage, Order Shipping]
    Date Shipped: [Date Posted, Date Dispatched]
    Ship Country: [Delivery Country]
  derived:
    order state:
      - {where: {Status: ["Cancel*"]}, value: cancelled}
      - {where: {Status: [Refunded, Fully Refunded]}, value: refunded}
      - {where: {Status: [Open, Unpaid, Payment Processing]}, value: unpaid}
      - {value: paid}
    # Sales Tax lacks what Etsy collects itself. That is the rest of the total, unless there are further discounts.
    known total:
      - where: {Shipping Discount: &zero ["", "0", "0.00", "0,00"], InPerson Discount: *zero}
        except: {Order Value: [""]}
        of: [Order Total]
    its goods: [{except: &unknown {known total: [""]}, of: [Order Value]}]
    its shipping: [{except: *unknown, of: [Shipping]}]
    its discount: [{except: *unknown, of: [Discount Amount]}]
  mappings:
    - rows: orders
      columns:
        order_id: Order ID
        created_at: Sale Date
        dispatched_at: Date Shipped
        currency: Currency
        total: "Order Total | {Order Value} + {Shipping} + {Sales Tax} - {Discount Amount}"
        shipping: Shipping
        tax: "{known total} - {its goods} - {its shipping} + {its discount} | Sales Tax"
        discount: Discount Amount
        customer_id: Buyer User ID
        coupon: Coupon Code
        country: Ship Country
        shipping_country: Ship Country
        items.quantity: Number of Items
        items.total: Order Value
      constants: *etsy
      statuses:
        order state: {paid: [paid], refunded: [paid, refunded], cancelled: [cancelled], unpaid: []}
      date_order: month-first
  notes:
    - text: The sold orders lack products and partial refunds. For those, import the order items and the Etsy Payments
        sales with them.
    - text: Sales Tax lacks the tax that Etsy collects, so whatever a total has beyond goods and shipping counts as tax.

# Listing Amount is what the buyer paid, like an order's total. Gross Amount lacks the tax that Etsy collects, and is in
# the currency of the payment account.
- name: etsy-payments
  title: the Etsy Payments sales
  marks: [Posted Gross, Posted Fees, Adjusted Gross, Listing Amount, Listing Currency, Gift Card Applied?,
    Funds Available, Buyer Username]
  at_least: 3
  needs: [Order ID, Order Date, Listing Amount | Gross Amount]
  derived:
    payment state: [{value: paid}]
    amount refunded: [{except: {Refund Amount: ["", "0", "0.00", "0,00"]}, of: [Refund Amount]}]
    other currency: [{except: {Currency: [""]}, call: unless_equal, of: [Listing Currency, Currency]}]
  mappings:
    - rows: payments
      columns:
        order_id: Order ID
        payment_id: Payment ID
        time: Order Date
        created_at: Order Date
        amount: Listing Amount | Gross Amount
        currency: Listing Currency | Currency
        refunded: amount refunded
        customer_id: Buyer Username
      constants: *etsy
      statuses:
        payment state: {paid: [paid]}
      date_order: month-first
  notes:
    - text: Amounts are what buyers paid, with the tax that Etsy collects (Listing Amount). Refunds have no date, and
        count on the day of the order.
    - except: {amount refunded: [""], other currency: [""]}
      text: Some refunded orders are in another currency than the payment account. The file doesn't say which of the two
        Refund Amount is in; it counts in the order's.

- name: etsy-statement
  title: Etsy's monthly statement
  marks: [Fees & Taxes, Title, Info]
  at_least: 3
  refusal: which weir doesn't read; in Shop Manager, choose Settings > Options > Download Data > Orders instead

- name: etsy-deposits
  title: Etsy's list of deposits
  marks: [Bank Account Ending Digits]
  at_least: 1
  refusal: &none which has no orders; in Shop Manager, choose Settings > Options > Download Data > Orders instead

- name: etsy-listings
  title: Etsy's list of listings
  marks: [CURRENCY_CODE, MATERIALS, IMAGE1, VARIATION 1 TYPE]
  at_least: 3
  refusal: *none
