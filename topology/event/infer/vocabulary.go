package infer

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// vocabulary lists, after each English word, its abbreviations and its equivalents in German, French, Spanish,
// Portuguese, Italian, Dutch and Indonesian, and then in Vietnamese, Turkish, Polish, Russian, Arabic, Chinese,
// Japanese, Korean and Thai. An underscore joins the words of a phrase. Besides translating, it splits names such as
// ORDERDATE and Versandkosten.
const vocabulary = `
order: ord bestell bestellung auftrag auftrags commande pedido pedidos orden ordine bestelling pesanan
invoice: inv rechnung rechnungs beleg facture factura fatura fattura factuur
receipt: bon kassenbon recibo boleta scontrino
transaction: txn trans trx transaktion transaktions transaccion transacao transazione transaksi
sale: verkauf verkaufs vente venta venda vendita verkoop
sales: umsatz erlos ventes ventas vendas vendite omzet penjualan
revenue: receita faturamento ingresos
purchase: kauf achat compra acquisto
number: nummer numero nomor num nbr nro
code: codigo cod codice kode
date: dt datum fecha data tanggal
time: zeit zeitpunkt uhrzeit heure hora ora tijd waktu
created: erstellt dibuat
customer: cust kunden cliente klant pelanggan
product: prod produkt artikel produit producto produto prodotto produk articulo
category: kategorie categorie categoria kategori
quantity: qty qnty menge anzahl quantite qte cantidad quantidade qtd qtde quantita aantal jumlah pcs pieces
unit: einzel stuck unitaire unitario satuan
price: preis prix precio preco prezzo prijs harga
total: tot gesamt totale totaal
amount: amt betrag summe montant importe monto importo bedrag
value: wert valeur valor valore
gross: brutto brut bruto ttc
net: netto neto liquido ht
coupon: cupom cupon cupons cupones
discount: disc discounts rabatt remise descuento desconto sconto korting diskon
tax: taxes vat gst mwst ust steuer tva iva impuesto imposto btw pajak
shipping: versand envio frete spedizione freight postage ongkos
delivery: liefer lieferung livraison entrega consegna
cost: costs kosten cout costo coste custo
profit: gewinn lucro ganancia beneficio
fee: fees gebuhr
payment: zahlung zahlungs paiement pago pagamento betaling pembayaran
method: art methode metodo forma metode moyen
status: statut estado stato situacao
currency: wahrung devise moneda moeda valuta
country: pays pais paese
channel: kanal canal
percent: pct percentage perc prozent
paid: paye payee pagado pagato betaald
shipped: expedie expediee enviado spedito verzonden dikirim
delivered: livre livree entregado entregue consegnato
cancelled: annule annulee cancelado cancelada annullato geannuleerd batal dibatalkan hủy
refunded: rembourse remboursee reembolsado rimborsato
returned: devuelto devolvido
completed: termine terminee completado concluido concluida finalizado completato selesai
pending: offen ausstehend bearbeitung attente pendiente pendente aguardando processando procesando proceso cours
transit: transito unterwegs camino
refund: erstattung gutschrift remboursement reembolso
item: itens
order: don_hang sipariş zamówienie zamówienia заказ заказа طلب الطلب 订单 訂單 注文 受注 주문 คำสั่งซื้อ ออเดอร์
invoice: fac fact remision nota_fiscal nfe faktur hoa_don faktura faktury счет счета накладная فاتورة الفاتورة 发票
  發票 請求書 伝票 ใบกำกับภาษี
receipt: comprobante struk kwitansi fiş paragon paragonu чек чека إيصال 小票 レシート 영수증 ใบเสร็จ
transaction: tran giao_dich işlem transakcji транзакции 交易 取引 거래
sale: satış sprzedaży продажи 销售 銷售 販売 판매
sales: doanh_thu sprzedaż выручка المبيعات 销售额 売上 매출 ยอดขาย
number: numarası numer номер رقم 编号 編號 号 號 番号 번호 เลขที่ หมายเลข
code: cve clave kod kodu код كود 编码 コード 코드 รหัส
order_number: ma_don_hang ma_don so_don_hang
invoice_number: ma_hoa_don so_hoa_don ma_hd so_hd
date: fec fch tgl ngay tarih tarihi дата تاريخ التاريخ 日期 日付 日時 날짜 일자 일시 วันที่
order_date: 下单时间 注文日 受注日 주문일
time: thoi_gian saat godzina время الوقت 时间 時間 時刻 시간 เวลา
customer: cte khach_hang müşteri klient klienta клиент клиента покупатель العميل 客户 客戶 顧客 고객 ลูกค้า
product: barang san_pham ürün towar produktu товар товара المنتج 商品 产品 產品 상품 제품 สินค้า
name: nom nombre nome nama naam adı nazwa название наименование اسم 名称 名稱
product_name: 商品名 상품명
quantity: cant quant jml kuantitas so_luong adet miktar ilość количество кол_во الكمية 数量 數量 個数 수량 จำนวน
unit: birim jednostkowa
unit_price: don_gia uprice 单价 單價 単価 단가 ราคาต่อหน่วย
price: gia_ban fiyat fiyatı cena цена سعر السعر 价格 價格 価格 가격 ราคา
total: tong_tien tong_cong thanh_tien toplam razem suma итого الإجمالي إجمالي المجموع 合计 总计 总价 总 總 合計 합계 총
  ยอดรวม รวม
amount: so_tien tutar tutarı kwota сумма المبلغ 金额 金額 금액 จำนวนเงิน
value: vlr nilai wartość стоимость
discount: dcto dscto desct giam_gia indirim iskonto rabat скидка الخصم 折扣 割引 할인 ส่วนลด
tax: igv ppn thue kdv ндс الضريبة 税额 消費税 부가세 ภาษี
cost: gia_von maliyet koszt себестоимость التكلفة 成本 原価 원가 ต้นทุน
profit: laba loi_nhuan zysk прибыль الربح 利润 利益 이익 กำไร
shipping: kargo 运费 送料 배송비 ค่าจัดส่ง
delivery: giao_hang teslimat dostawy доставки 发货 配送 発送 배송
payment: thanh_toan ödeme płatności оплаты الدفع 支付 付款 支払 결제
status: estatus trang_thai durum durumu статус الحالة 状态 狀態 ステータス 상태 สถานะ
currency: mata_uang tien_te para_birimi waluta валюта العملة 币种 货币 通貨 통화 สกุลเงิน
return: devolucion devolucao reso retour retoure retur tra_hang iade zwrot возврат مرتجع 退货 返品 반품 คืนสินค้า
refund: 退款 返金 환불 คืนเงิน
credit_note: nota_de_credito nota_credito nota_di_credito creditnota
cancelled: anulado anulada storno storniert iptal anulowane anulowano отменен ملغي 取消 キャンセル 취소 ยกเลิก
deleted: eliminado excluido geloscht supprime dihapus удален 删除
draft: borrador rascunho entwurf brouillon bozza черновик 草稿
is: void:
id: no: key: line: each: ordered: sub: subtotal: grand: ship: due: required: name: type: list: per: sku: stock:
timestamp: extended: selling: mode: email: detail: details:
`

// glossary translates the words of a vocabulary.
type glossary struct {
	english  map[string]string // the English word or phrase for each word, without accents
	unspaced *strings.Replacer // translates the scripts that have no spaces between words
}

var common = newGlossary(vocabulary)

// newGlossary reads a vocabulary. If a word is listed twice, the later meaning counts.
func newGlossary(vocabulary string) glossary {
	all, meaning := map[string]string{}, ""
	var runs, pairs []string
	for word := range strings.FieldsSeq(vocabulary) {
		if bare, ok := strings.CutSuffix(word, ":"); ok {
			word, meaning = bare, bare
		}
		if []rune(word)[0] >= firstUnspaced {
			all[word], runs = meaning, append(runs, word)
		} else {
			all[unaccented(word)] = meaning
		}
	}
	slices.SortStableFunc(runs, func(a, b string) int { return len(b) - len(a) })
	for _, run := range runs {
		pairs = append(pairs, run, " "+all[run]+" ")
	}
	return glossary{all, strings.NewReplacer(append(pairs, "%", " percent ", "#", " no ", "°", "o ", "º", "o ")...)}
}

// firstUnspaced is the first letter of Thai. The letters of Chinese, Japanese and Korean come later.
const firstUnspaced = 'ก'

var unbarred = strings.NewReplacer("đ", "d", "ı", "i", "ł", "l")

func unaccented(word string) string {
	return strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return r
	}, norm.NFD.String(unbarred.Replace(word)))
}

// Translate splits a name or a status into lowercase words, and translates those that it knows to English.
func Translate(name string) (all []string) { return common.translate(name) }

func (g glossary) translate(name string) (all []string) {
	rest := wordsOf(g.unspaced.Replace(name))
	for i, word := range rest {
		rest[i] = unaccented(word)
	}
	for len(rest) > 0 {
		n := min(len(rest), 3)
		for n > 1 && g.english[strings.Join(rest[:n], "_")] == "" {
			n--
		}
		word := strings.Join(rest[:n], "_")
		if parts := g.split(word, 4); parts != nil {
			all = append(all, strings.Split(strings.Join(parts, "_"), "_")...)
		} else if !HasAny([]string{word}, "de da do del della di du la of the") {
			all = append(all, word)
		}
		rest = rest[n:]
	}
	return all
}

// split translates a word that consists of at most n words of the vocabulary. It returns nil for other words.
func (g glossary) split(word string, n int) []string {
	if meaning, ok := g.english[word]; ok {
		return []string{meaning}
	}
	for i := min(len(word)-2, longestWord); i >= 2 && n > 1; i-- {
		if meaning, ok := g.english[word[:i]]; ok {
			if rest := g.split(word[i:], n-1); rest != nil {
				return append([]string{meaning}, rest...)
			}
		}
	}
	return nil
}

const longestWord = 14

// centsWord matches a word that names a minor unit, even without a separator, as in totalcents.
var centsWord = regexp.MustCompile(`^(cents|centamount|minoramount)|(cents|minor|minorunits?)$|` +
	`(^|in|amount|total|price|value|sum|net|gross|tax|betrag|preis|summe|tto)(cent|pence|paise)$`)

// NamesCents reports whether the name of a field or column says that its amounts are in minor units.
func NamesCents(name string) bool {
	return slices.ContainsFunc(Translate(name), func(word string) bool {
		return centsWord.MatchString(word) && !strings.Contains(word, "percent")
	})
}
