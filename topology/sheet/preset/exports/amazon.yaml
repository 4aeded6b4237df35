# All Orders, the order reports and the fulfilled shipments. A row is a line, and its amounts are for all its units.
- name: amazon
  title: Amazon's order report
  marks: [amazon-order-id, order-item-id, purchase-date, payments-date, last-updated-date, order-status, item-price,
    item-tax, shipping-price, quantity-purchased, fulfillment-channel, sales-channel]
  at_least: 4
  never: [settlement-id]
  needs: [amazon-order-id, purchase-date, item-price]
  spellings:
    amazon-order-id: [order-id]
    quantity: [quantity-purchased, quantity-shipped]
    order-item-id: [shipment-item-id]
    marketplace: [sales-channel]
  derived:
    marketplace's currency: &currency
      - {where: {marketplace: [amazon.com]}, value: USD}
      - {where: {marketplace: [amazon.ca]}, value: CAD}
      - {where: {marketplace: [amazon.com.mx]}, value: MXN}
      - {where: {marketplace: [amazon.com.br]}, value: BRL}
      - {where: {marketplace: [amazon.co.uk]}, value: GBP}
      - {where: {marketplace: [amazon.de, amazon.fr, amazon.it, amazon.es, amazon.nl, amazon.com.be, amazon.ie]},
        value: EUR}
      - {where: {marketplace: [amazon.se]}, value: SEK}
      - {where: {marketplace: [amazon.pl]}, value: PLN}
      - {where: {marketplace: [amazon.com.tr]}, value: TRY}
      - {where: {marketplace: [amazon.ae]}, value: AED}
      - {where: {marketplace: [amazon.sa]}, value: SAR}
      - {where: {marketplace: [amazon.eg]}, value: EGP}
      - {where: {marketplace: [amazon.in]}, value: INR}
      - {where: {marketplace: [amazon.co.jp, amazon.jp]}, value: JPY}
      - {where: {marketplace: [amazon.sg]}, value: SGD}
      - {where: {marketplace: [amazon.com.au]}, value: AUD}
    channel name: &channel [{call: lower_case, of: [marketplace]}]
    order's source: [{where: {marketplace: ["Non-Amazon*"]}, value: other shop}]
    # Elsewhere, the prices include the tax.
    tax on items: [{where: {currency: &taxed [USD, CAD]}, of: [item-tax]}]
    tax on shipping: [{where: {currency: *taxed}, of: [shipping-tax]}]
    tax on wrapping: [{where: {currency: *taxed}, of: [gift-wrap-tax]}]
    # Some reports write a discount with a minus sign.
    discount on items: [{call: unsigned, of: [item-promotion-discount]}]
    discount on shipping: [{call: unsigned, of: [ship-promotion-discount]}]
    no charge: [{value: "0"}]
  mappings:
    - rows: orders
      except: {order's source: [other shop]}
      columns:
        order_id: amazon-order-id
        created_at: purchase-date
        updated_at: last-updated-date
        paid_at: payments-date
        dispatched_at: shipment-date
        currency: currency | marketplace's currency
        channel: channel name
        email: buyer-email
        country: ship-country
        shipping_country: ship-country
        carrier: carrier
        items.id: order-item-id
        items.product_id: sku | asin
        items.name: product-name
        items.quantity: quantity
        items.total: "{item-price} - {discount on items} | no charge"
        items.shipping: "{shipping-price} + {gift-wrap-price} - {discount on shipping}"
        items.tax: "{tax on items} + {tax on shipping} + {tax on wrapping}"
      constants: &marketplace {terms.origin: marketplace, method: amazon}
      statuses:
        order-status:
          "Pending*": []
          Unshipped: [paid]
          Shipping: [paid]
          InvoiceUnconfirmed: [paid]
          Unfulfillable: []
          "Partially*Shipped": [paid, dispatched]
          Shipped: [paid, dispatched]
          Shipped - Picked Up: [paid, dispatched]
          Shipped - Out for Delivery: [paid, dispatched]
          Shipped - Delivered to Buyer: [paid, delivered]
          "Shipped - Re*": [dispatched, returned]
          "Cancel*": [cancelled]
    - rows: ignored
      where: {order's source: [other shop]}
      reason: orders from other shops that Amazon only ships
  notes:
    - text: The report has no refunds. For those, import the date range report of transactions with it.

# Payments > Reports Repository. A row is a line that was shipped or refunded, or a fee.
- name: amazon-transactions
  title: Amazon's date range report
  marks: [date/time, settlement id, product sales, selling fees, fba fees, promotional rebates]
  at_least: 4
  translated: true
  needs: [date/time, type, order id, product sales]
  spellings:
    date/time: [Datum/Uhrzeit, date/heure, "Data/Ora:", fecha y hora, fecha/hora]
    settlement id: [Abrechnungsnummer, numéro de versement, Numero pagamento, identificador de pago]
    type: [Typ, Tipo]
    order id: [Bestellnummer, numéro de la commande, Numero ordine, número de pedido]
    quantity: [Menge, quantité, Quantità, cantidad]
    marketplace: [web de Amazon]
    product sales: [Umsätze, ventes de produits, Vendite, ventas de productos]
    product sales tax: [sales tax collected, Produktumsatzsteuer, Taxes sur la vente des produits,
      imposta sulle vendite dei prodotti, impuesto de ventas de productos,
      Total sales tax liable(GST before adjusting TCS)]
    shipping credits: [postage credits, Gutschrift für Versandkosten, crédits d'expédition, Accrediti per le spedizioni,
      abonos de envío]
    shipping credits tax: [Steuer auf Versandgutschrift, taxe sur les crédits d’expédition,
      imposta accrediti per le spedizioni, impuestos por abonos de envío]
    gift wrap credits: [Gutschrift für Geschenkverpackung, crédits sur l'emballage cadeau,
      Accrediti per confezioni regalo, abonos de envoltorio para regalo]
    giftwrap credits tax: [Steuer auf Geschenkverpackungsgutschriften, Taxes sur les crédits cadeaux,
      imposta sui crediti confezione regalo]
    promotional rebates: [Rabatte aus Werbeaktionen, Rabais promotionnels, Sconti promozionali,
      devoluciones promocionales]
    promotional rebates tax: [Steuer auf Aktionsrabatte, Taxes sur les remises promotionnelles,
      imposta sugli sconti promozionali]
    selling fees: [Verkaufsgebühren, frais de vente, Commissioni di vendita, tarifas de venta]
  derived:
    marketplace's currency: *currency
    channel name: *channel
    transaction:
      - {where: {marketplace: ["Non-Amazon*", "si*.stores.amazon.*"]}, value: other}
      - {where: {type: [Order, Bestellung, Commande, Ordine, Pedido]}, value: sale}
      - {where: {type: [Refund, Erstattung, Remboursement, Rimborso, Reembolso, "A-to-z Guarantee*"]}, value: refund}
      - {where: {type: [Chargeback Refund]}, value: dispute}
      - {where: {product sales: ["", "0", "0.00", "0,00"]}, value: other}
      - {where: {type: ["Liquidations*", Adjustment]}, value: other}
      - {of: [type]}
  mappings:
    - rows: lines
      where: {transaction: [sale]}
      columns:
        order_id: order id
        created_at: date/time
        currency: marketplace's currency
        channel: channel name
        items.product_id: sku
        items.name: description
        items.quantity: quantity
        items.total: product sales
        items.shipping: "{shipping credits} + {gift wrap credits} + {promotional rebates} + {Regulatory Fee}"
        items.tax: "{product sales tax} + {shipping credits tax} + {giftwrap credits tax} + {promotional rebates tax} +
          {Tax On Regulatory Fee}"
      constants: *marketplace
      statuses:
        transaction: {sale: [paid, dispatched]}
    - rows: refunds
      where: {transaction: [refund]}
      columns: &refund
        order_id: order id
        time: date/time
        currency: marketplace's currency
        amount: "{product sales} + {shipping credits} + {gift wrap credits} + {promotional rebates} + {Regulatory Fee} +
          {product sales tax} + {shipping credits tax} + {giftwrap credits tax} + {promotional rebates tax} +
          {Tax On Regulatory Fee}"
    - rows: disputes
      where: {transaction: [dispute]}
      columns: *refund
    - rows: ignored
      where: {transaction: [other]}
      reason: &fees fees, transfers and other entries that aren't sales on Amazon
  notes:
    - text: &posted Amounts are what buyers paid, with shipping and tax, and before Amazon's fees. An order counts when
        Amazon posted its payment, unless an order report in the same import has it.

# Payments > Transaction View. A row is a product that was paid or refunded, or a fee. The last column is net of Amazon's
# fees, and only its name has the currency.
- name: amazon-transaction-view
  title: Amazon's transaction view
  marks: [Total product charges, Total promotional rebates, Amazon fees, Product Details, Transaction type]
  at_least: 4
  translated: true
  needs: [Date, Transaction type, Order ID, Total product charges, Total promotional rebates, Other]
  spellings:
    Date: [Datum]
    Transaction type: [Transaktionstyp]
    Transaction Status: [Transaktionsstatus]
    Order ID: [Transaktionsnummer, Bestellnummer]
    Product Details: [Produktdetails]
    Total product charges: [Artikelpreise gesamt]
    Total promotional rebates: [Gesamtsumme der Aktionsrabatte]
    Amazon fees: [Amazon-Gebühren]
    Other: [Andere]
    Total (EUR): [Summe (EUR)]
  derived:
    account's currency:
      - {except: {Total (USD): [""]}, value: USD}
      - {except: {Total (CAD): [""]}, value: CAD}
      - {except: {Total (MXN): [""]}, value: MXN}
      - {except: {Total (BRL): [""]}, value: BRL}
      - {except: {Total (GBP): [""]}, value: GBP}
      - {except: {Total (EUR): [""]}, value: EUR}
      - {except: {Total (SEK): [""]}, value: SEK}
      - {except: {Total (PLN): [""]}, value: PLN}
      - {except: {Total (TRY): [""]}, value: TRY}
      - {except: {Total (AED): [""]}, value: AED}
      - {except: {Total (SAR): [""]}, value: SAR}
      - {except: {Total (EGP): [""]}, value: EGP}
      - {except: {Total (ZAR): [""]}, value: ZAR}
      - {except: {Total (INR): [""]}, value: INR}
      - {except: {Total (JPY): [""]}, value: JPY}
      - {except: {Total (SGD): [""]}, value: SGD}
      - {except: {Total (AUD): [""]}, value: AUD}
    transaction:
      - {where: {Order ID: ["S0*"]}, value: other} # Amazon only ships these
      - {where: {Transaction type: [Order Payment, Bezahlung der Bestellung]}, value: sale}
      - {where: {Transaction type: [Refund, Erstattung, "A-to-z Guarantee*"]}, value: refund}
      - {where: {Transaction type: ["Chargeback*"], Total product charges: ["-*"]}, value: dispute}
      - {where: {Total product charges: ["", "0", "0.00", "0,00"]}, value: other}
      - {where: {Transaction type: ["Liquidation*", "*Reimbursement", "*Fees", Other]}, value: other}
      - {of: [Transaction type]}
  mappings:
    - rows: lines
      where: {transaction: [sale]}
      columns:
        order_id: Order ID
        created_at: Date
        currency: account's currency
        items.product_id: Product Details
        items.total: Total product charges
        items.shipping: "{Other} + {Total promotional rebates}"
      constants: *marketplace
      statuses:
        transaction: {sale: [paid, dispatched]}
    - rows: refunds
      where: {transaction: [refund]}
      columns: &charges
        order_id: Order ID
        time: Date
        currency: account's currency
        amount: "{Total product charges} + {Total promotional rebates} + {Other}"
    - rows: disputes
      where: {transaction: [dispute]}
      columns: *charges
    - rows: ignored
      where: {transaction: [other]}
      reason: *fees
  notes:
    - text: An order's total is its product charges, rebates and Other, before Amazon's fees. Other has shipping and tax,
        less any tax that Amazon withholds, so buyers may have paid more. The date range report has the exact amounts.
    - text: The view has no quantities, so each row counts as one item. An order counts when Amazon posted its payment.
    - where: {Transaction Status: [Deferred]}
      text: Deferred payments count as captured. If a file lists one again as released, it counts twice.

- name: amazon-transaction-view-old
  title: Amazon's transaction view in its old format
  marks: [Transaction type, Payment Type, Payment Detail, Product Title]
  at_least: 4
  refusal: which weir doesn't read; in Seller Central, choose Payments > Reports Repository instead

- name: amazon-transactions-other-language
  title: Amazon's report of transactions in a language that weir doesn't read
  marks: [schikkings-ID, fba-vergoedingen, reglerings-id, fba-avgifter, identyfikator rozliczenia, opłaty za fba,
    Id. de liquidación, tarifas fba, Identifiant du paiement, Frais pour le service Expédié par Amazon, 決済番号, 商品売上,
    Total des frais produit, Frais Amazon, Totale addebiti prodotto, Commissioni Amazon, Total de cargos del producto,
    Tarifas de Amazon, Totale productkosten, Amazon-kosten, Łączne opłaty za produkt, Opłaty Amazon,
    Totala produktavgifter, Amazon-avgifter]
  at_least: 2
  refusal: so its sales can't be told from its fees; in Seller Central, choose Orders > Order Reports instead

# Flat file V2. A row is one part of a line's price, or a fee.
- name: amazon-settlement
  title: Amazon's settlement report
  marks: [settlement-id, transaction-type, amount-type, amount-description]
  at_least: 4
  needs: [order-id, amount, posted-date-time]
  spellings:
    posted-date-time: [posted-date]
    marketplace: [marketplace-name]
  derived:
    marketplace's currency: *currency
    channel name: *channel
    transaction:
      - {where: {marketplace: ["Non-Amazon*"]}, value: other}
      - {except: {amount-type: [ItemPrice, Promotion]}, value: other}
      - {where: {transaction-type: [Order]}, value: sale}
      - {where: {transaction-type: [Refund, "A-to-z Guarantee*", Chargeback Refund]}, value: refund}
      - {where: {transaction-type: ["Liquidations*", "*Retrocharge"]}, value: other}
      - {of: [transaction-type]}
    price:
      - {where: &principal {amount-type: [ItemPrice], amount-description: [Principal]}, of: [amount]}
      - {value: "0"}
    units:
      - {where: *principal, of: [quantity-purchased], value: "1"}
      - {value: "0"}
    extras:
      - {where: *principal}
      - {of: [amount]}
    refund: [{call: fingerprint, of: [order-id, adjustment-id, posted-date-time]}]
    part: [{call: fingerprint, of: [order-item-code, merchant-adjustment-item-id, sku, amount-type, amount-description,
      promotion-id]}]
  mappings:
    - rows: lines
      where: {transaction: [sale]}
      columns:
        order_id: order-id
        created_at: posted-date-time
        currency: currency | marketplace's currency
        channel: channel name
        items.product_id: sku
        items.quantity: units
        items.total: price
        items.shipping: extras
      constants: *marketplace
      statuses:
        transaction: {sale: [paid, dispatched]}
    - rows: refunds
      where: {transaction: [refund]}
      columns:
        order_id: order-id
        refund_id: refund
        items.id: part
        time: posted-date-time
        currency: currency | marketplace's currency
        amount: amount
    - rows: ignored
      where: {transaction: [other]}
      reason: *fees
  notes:
    - text: *posted

# Like V2, but prices, promotions and fees each have their own columns, and a line's quantity has its own row.
- name: amazon-settlement-v1
  title: Amazon's settlement report in its old format
  marks: [settlement-id, transaction-type, price-type, price-amount]
  at_least: 4
  needs: [order-id, posted-date, price-type, price-amount, promotion-amount]
  spellings:
    marketplace: [marketplace-name]
  derived:
    marketplace's currency: *currency
    channel name: *channel
    charge:
      - {where: {price-type: ["MarketplaceFacilitator*", "LowValueGoods*"]}} # tax that Amazon withholds
      - {of: [price-amount]}
    # The row with the price counts as one unit, so that both the units and their value add up.
    further units:
      - {where: {transaction-type: [Order], price-type: [""], promotion-type: [""], item-related-fee-type: [""]},
        call: less_one, of: [quantity-purchased]}
    transaction:
      - {where: {marketplace: ["Non-Amazon*"]}, value: other}
      - {where: {charge: [""], promotion-amount: [""], further units: [""]}, value: other}
      - {where: {transaction-type: [Order]}, value: sale}
      - {where: {transaction-type: [Refund, "A-to-z Guarantee*", Chargeback Refund]}, value: refund}
      - {where: {transaction-type: ["Liquidations*", "*Retrocharge"]}, value: other}
      - {of: [transaction-type]}
    price:
      - {where: {price-type: [Principal]}, of: [price-amount]}
      - {value: "0"}
    units:
      - {where: {price-type: [Principal]}, of: [quantity-purchased], value: "1"}
      - {of: [further units], value: "0"}
    extras:
      - {except: {price-type: [Principal]}, of: [charge]}
    refund: [{call: fingerprint, of: [order-id, adjustment-id, posted-date]}]
    part: [{call: fingerprint, of: [order-item-code, merchant-adjustment-item-id, sku, price-type, promotion-type,
      promotion-id]}]
  mappings:
    - rows: lines
      where: {transaction: [sale]}
      columns:
        order_id: order-id
        created_at: posted-date
        currency: currency | marketplace's currency
        channel: channel name
        items.product_id: sku
        items.quantity: units
        items.total: price
        items.shipping: "{extras} + {promotion-amount}"
      constants: *marketplace
      statuses:
        transaction: {sale: [paid, dispatched]}
    - rows: refunds
      where: {transaction: [refund]}
      columns:
        order_id: order-id
        refund_id: refund
        items.id: part
        time: posted-date
        currency: currency | marketplace's currency
        amount: "{charge} + {promotion-amount}"
    - rows: ignored
      where: {transaction: [other]}
      reason: *fees
  notes:
    - text: *posted
    - except: {further units: [""]}
      text: This format has a line's quantity apart from its price. An order shows one unit with the line's whole price,
        and the others at no charge. Flat File V2 has the price of each.

- name: amazon-listings
  title: Amazon's listings or inventory report
  marks: [seller-sku, listing-id, item-name, open-date, asin1, fnsku, afn-fulfillable-quantity, your-price]
  at_least: 3
  never: [order-id, amazon-order-id]
  refusal: which has no orders; in Seller Central, choose Orders > Order Reports instead

- name: amazon-purchases
  title: a buyer's own order history from Amazon
  marks: [ASIN/ISBN, UNSPSC Code, Purchase Price Per Unit, Payment Instrument Type, Ordering Customer Email,
    Carrier Name & Tracking Number, Total Owed, Shipment Item Subtotal, Gift Sender Name, Total Charged]
  at_least: 3
  refusal: which has purchases, not a shop's sales; in Seller Central, choose Orders > Order Reports instead
