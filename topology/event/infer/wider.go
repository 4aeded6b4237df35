package infer

import (
	"slices"
	"strings"
	"sync"
)

// The words in this file are kept apart from the common vocabulary, because that decides ids: which column is the order
// id, and which cells identify a row that has none. A word added there could make a file count twice when it is
// imported again. These are for tables whose ids are settled.

// nameWords are further words in the names of columns, in the format of vocabulary.
const nameWords = `
estimated: estimada estimado estimadas estimativa estimee estime stimata stimato prevista previsto previsao prevision
  prevue prevu previsionnelle esperada esperado attesa tentativa aproximada voraussichtlich voraussichtliche
  voraussichtlicher voraussichtliches erwartet erwartete erwarteter erwartetes verwacht verwachte geschatte perkiraan
  estimasi du_kien uoc_tinh tahmini beklenen przewidywana przewidywany szacowana szacowany oczekiwana ожидаемая
  ожидаемое предполагаемая ориентировочная المتوقع المتوقعة متوقع المقدر 预计 預計 预估 預估 予定 目安 예정 예상 คาดว่า
  โดยประมาณ คาดการณ์ anticipated projected tentative approx
estimated_delivery: est_delivery exp_delivery est_arrival edd
estimated_ship: est_ship exp_ship est_shipping est_dispatch etd
promised: prometida prometido promesa promessa promise promis compromiso comprometida pactada acordada programada
  programado agendada agendado planificada planejada planifiee programmata pianificata solicitada deseada desejada
  souhaitee demandee desiderata zugesagt zugesagter zugesagtes geplant geplante geplanter geplantes gewunscht
  gewunschter gewunschtes wunsch soll beloofde geplande gepland gewenste dijanjikan rencana jadwal cam_ket planlanan
  taahhüt planowana planowany obiecana deklarowana плановая планируемая обещанная желаемая المقرر المحدد 承诺 承諾 计划
  希望 指定 희망 약속 กำหนด committed desired preferred wanted proposed
deadline: limite maxima maximo massima plazo prazo vencimiento vencimento scadenza entro echeance delai frist
  spatestens spatester spatestes fallig falligkeit falligkeits uiterste uiterlijk vervaldatum batas tenggat jatuh_tempo
  sebelum han_chot thoi_han han_giao son_teslim son_kargo son_ödeme vade termin najpóźniej срок крайний крайняя أقصى
  الاستحقاق 最晚 最迟 最遲 截止 期限 納期 기한 마감 ภายใน sla cutoff spateste spatesten spaeteste fruheste frueheste
delivery: levering lever bezorg bezorging 送达 送達 配達 お届け
shipping: despacho flete fletes portes frais_de_port frais_port fracht verzend verzending ongkir phi_van_chuyen
  phi_ship 邮费 郵費 運費 配送料 배송료 ค่าส่ง
shipping_cost: koszt_wysyłki koszt_przesyłki رسوم_الشحن تكلفة_الشحن
tax: impuestos impostos imposte i_v_a t_v_a podatek налог mehrwertsteuer umsatzsteuer vergi_tutarı
with: con avec
without: sin sem senza sans hors zonder ohne
with_tax: com_impostos impuestos_incluidos impostos_incluidos iva_incluido iva_inclusa imposte_incluse tva_incluse
  mit_mehrwertsteuer mit_umsatzsteuer
before_tax: antes_de_impuestos antes_de_iva antes_impuestos
item_sku: sku_seller seller_sku sku_vendedor sku_del_vendedor sku_do_vendedor sku_vendeur sku_venditore merchant_sku
  sku_producto sku_del_producto sku_produto sku_do_produto артикул
product_name: nombre_producto nombre_del_producto nombre_de_producto nome_produto nome_do_produto nome_prodotto
  nome_del_prodotto nom_produit nom_du_produit nama_produk nama_barang nazwa_produktu nazwa_towaru название_товара
  наименование_товара اسم_المنتج ten_san_pham listing_title listing_name ชื่อสินค้า
customer_email: client_email
issued: envio_de_oc envio_oc envio_de_factura envio_factura
`

// statusWords are further words in statuses, in the format of vocabulary.
const statusWords = `
not: no non nao nicht niet pas sin sem belum tidak chua khong nie не غير لم
pending: pendientes pendentes espera esperando esperar attesa sospeso sospesa wartend wartet warten wachten wacht
  afwachting openstaand menunggu tertunda perlu cho dang_cho bekliyor beklemede bekleniyor oczekuje oczekujące
  oczekująca oczekiwanie ожидает ожидание ожидании انتظار الانتظار بانتظار معلق por_enviar por_entregar por_pagar
  por_despachar a_enviar a_pagar a_payer a_expedier a_livrer da_spedire da_pagare do_wysłania 等待 待 保留 대기 รอ
unpaid: impago impaga impagado impagada impaye impayee impayes impayees insoluto unbezahlt onbetaald ödenmedi
  nieopłacone nieopłacona niezapłacone неоплачен 未付款 未支付 未払い 未入金 미결제 미입금 ยังไม่ชำระ ค้างชำระ
unshipped: 未发货 未發貨 未出貨 未発送 未出荷 미발송
new: nuevo nueva nuevos nuevas novo nova nuovo nuova nouveau nouvelle nieuw baru moi yeni nowe nowy nowa новый جديد
  creado creada criado criada creato creata cree creee создан abierto abierta aberto aberta aperto aperta ouvert
  ouverte 新規 신규
processing: preparacion preparando preparado preparada preparacao separacao andamento processamento preparazione
  lavorazione elaborazione preparation traitement curso corso behandeling verwerking diproses dikemas dang_xu_ly
  hazırlanıyor işleniyor realizacji przetwarzanie обработке обработка собран сборке المعالجة التجهيز التنفيذ listo
  lista pronto pronta pret prete empacado embalado 处理中 處理中 备货中 処理中 準備中 처리중 준비중 กำลังดำเนินการ
confirmed: confirmado confirmada confirmados confirmadas confermato confermata confirme confirmee bestatigt bevestigd
  dikonfirmasi da_xac_nhan onaylandı potwierdzone подтвержден مؤكد 已确认 已確認 確認済 주문확인 ยืนยันแล้ว
accepted: aceptado aceptada aceptados aceptadas aceito aceita accettato accettata accepte acceptee angenommen
  geaccepteerd przyjęte принят 受付 접수 exchange exchanged replacement replaced
approved: aprobado aprobada aprobados aprobadas aprovado aprovada approvato approvata approuve approuvee genehmigt
  goedgekeurd disetujui
authorized: autorizado autorizada autorizzato autorizzata autorise autorisee autorisiert geautoriseerd
invoiced: facturado facturada faturado faturada fatturato fatturata facturee gefactureerd
paid: pagada pagados pagadas paga pagas pagata pagati pagate payes payees cobrado cobrada acreditado acreditada
  quitado quitada regle reglee pago_aprobado pago_recibido pago_confirmado pagamento_aprovado pagamento_confirmado
  pagamento_recebido paiement_accepte pagamento_accettato pago_aceptado lunas dibayar terbayar da_thanh_toan ödendi
  opłacone opłacona opłacony zapłacone zapłacono оплачен оплачено оплачена مدفوع مدفوعة تم_الدفع 已付款 已支付 支付成功
  支払済 支払い済 入金済 결제완료 입금완료 ชำระแล้ว ชำระเงินแล้ว
shipped: enviada enviados enviadas despachado despachada despachados despachadas expedido expedida postado postada
  spedita spediti spedite expedies expediees envoye envoyee verstuurd kargoda kargolandı kargoya_verildi gönderildi
  wysłane wysłana wysłano wysłany отправлен отправлено отправлена отгружен تم_الشحن مشحون dang_giao dang_giao_hang
  entregado_al_courier entregado_al_transportista entregue_a_transportadora dikirimkan
  已发货 已發貨 已出貨 発送済 出荷済 発送完了 배송중
  발송완료 จัดส่งแล้ว กำลังจัดส่ง
transit: reparto ruta caminho acheminement onderweg perjalanan yolda drodze пути الطريق 运输中 配送中
delivered: entregada entregados entregadas entregues consegnata consegnati consegnate livres livrees
  recepcion_conforme bezorgd geleverd afgeleverd terkirim da_giao da_giao_hang teslim_edildi dostarczone dostarczona
  dostarczono doręczone doręczona доставлен доставлено доставлена вручен تم_التوصيل تم_التسليم 已签收 已簽收 已送达 已送達
  已收货 配達完了 配達済 배송완료 จัดส่งสำเร็จ
completed: completada completados completadas completo completa finalizada finalizados finalizadas terminado terminada
  concluidos concluidas completata completati concluso conclusa evaso evasa termines terminees completee voltooid
  afgerond hoan_thanh hoan_tat tamamlandı zrealizowane zakończone выполнен завершен مكتمل مكتملة 已完成 交易成功 交易完成 完了
  구매확정 거래완료
successful: exitoso exitosa sucesso riuscito riuscita reussi reussie erfolgreich geslaagd berhasil sukses thanh_cong
  başarılı успешно ناجح สำเร็จ
cancelled: cancelados canceladas anulados anuladas annullata annullati annullate cancellato cancellata annules annulees
  cancelacion cancelamento anulacion annulation annullamento stornierung abgebrochen anulowana anulowany отменено
  отменена отмена ملغى ملغاة ملغية تم_الإلغاء 交易关闭 交易關閉 已关闭 no_aceptada no_aceptado no_aceptadas no_aceptados
  nao_aceito nao_aceita non_accettato non_accettata non_accepte non_acceptee nicht_angenommen niet_geaccepteerd
  not_accepted
rejected: rechazado rechazada rechazados rechazadas recusado recusada rejeitado rejeitada negado negada rifiutato
  rifiutata refuse refusee refuses refusees rejete rejetee geweigerd afgewezen ditolak tu_choi reddedildi odrzucone
  odrzucona отклонен отклонено مرفوض 已拒绝 拒否 거절 ปฏิเสธ
failed: fallido fallida fallidos fallidas falhou falha fallito fallita echoue echouee echec mislukt gagal that_bai
  khong_thanh_cong başarısız nieudane nieudana ошибка فشل 失败 失敗 실패 ไม่สำเร็จ
expired: expirado expirada caducado caducada expire expiree abgelaufen verlopen kedaluwarsa kadaluarsa
refunded: reembolsada reembolsados reembolsadas estornado estornada rimborsata rimborsati rimborsate rembourses
  remboursees ruckerstattet terugbetaald da_hoan_tien 已退款 退款成功 返金済 환불완료 คืนเงินแล้ว
returned: devuelta devueltos devueltas devolvida devolvidos devolvidas restituito restituita retourne retournee
  retournes retournees zuruckgesendet geretourneerd dikembalikan da_tra_hang iade_edildi zwrócone zwrócona zwrócony
  возвращен возвращено 已退货 已退貨 返品済 반품완료
partially: parcial parcialmente parziale parzialmente partiel partielle partiellement teilweise gedeeltelijk deels
  sebagian mot_phan kısmi kısmen częściowo частично جزئيا جزئي 部分 一部 부분 บางส่วน
`

var (
	ofNames    = sync.OnceValue(func() glossary { return newGlossary(vocabulary + nameWords) })
	ofStatuses = sync.OnceValue(func() glossary { return newGlossary(vocabulary + statusWords) })
)

// TranslateName is like Translate, with more words for the name of a column.
func TranslateName(name string) []string { return ofNames().translate(name) }

// TranslateStatus is like Translate, with more words for a status.
func TranslateStatus(value string) []string {
	words := ofStatuses().translate(value)
	switch { // alone, these nouns say what has happened
	case slices.Equal(words, []string{"return"}), slices.Equal(words, []string{"return", "completed"}):
		return []string{"returned"}
	case strings.EqualFold(value, "pago"):
		return []string{"paid"}
	}
	return words
}
