-- A small shop with orders of the last days, as applications keep them.
CREATE TABLE orders (
  id bigserial PRIMARY KEY,
  customer_id bigint NOT NULL,
  currency char(3) NOT NULL,
  total numeric(12, 2) NOT NULL,
  lines jsonb NOT NULL DEFAULT '[]',
  created_at timestamptz NOT NULL DEFAULT now(),
  cancelled_at timestamptz
);
CREATE TABLE payments (
  id bigserial PRIMARY KEY,
  order_id bigint NOT NULL REFERENCES orders ON DELETE CASCADE,
  state text NOT NULL,
  amount numeric(12, 2) NOT NULL,
  currency char(3) NOT NULL,
  updated_at timestamptz NOT NULL DEFAULT now()
);
CREATE TABLE shipments (
  id bigserial PRIMARY KEY,
  order_id bigint NOT NULL REFERENCES orders ON DELETE CASCADE,
  carrier text NOT NULL,
  sent_at timestamptz,
  delivered_at timestamptz
);
ALTER TABLE payments REPLICA IDENTITY FULL;

-- The shop also publishes its events through an outbox, with Debezium's default columns and money as units and nanos.
CREATE TABLE outbox (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  aggregatetype text NOT NULL,
  aggregateid text NOT NULL,
  type text NOT NULL,
  payload jsonb
);
CREATE FUNCTION as_money(amount numeric, currency text) RETURNS jsonb LANGUAGE sql AS $$
  SELECT jsonb_strip_nulls(jsonb_build_object('currencyCode', currency, 'units', nullif(trunc(amount), 0)::text,
    'nanos', nullif((amount % 1 * 1e9)::integer, 0)))
$$;
CREATE FUNCTION publish(noun text, id bigint, type text, payload jsonb) RETURNS void LANGUAGE sql AS $$
  INSERT INTO outbox (aggregatetype, aggregateid, type, payload) VALUES (noun, id, type, payload)
$$;
CREATE FUNCTION publish_order() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  IF TG_OP = 'INSERT' THEN
    PERFORM publish('order', NEW.id, 'OrderCreated',
      jsonb_build_object('customerId', NEW.customer_id, 'total', as_money(NEW.total, NEW.currency)));
  END IF;
  IF NEW.cancelled_at IS NOT NULL AND OLD.cancelled_at IS NULL THEN
    PERFORM publish('order', NEW.id, 'OrderCancelled', '{"reason": "customer"}');
  END IF;
  RETURN NULL;
END $$;
CREATE FUNCTION publish_payment() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE
  payload jsonb := jsonb_build_object('id', NEW.id, 'orderId', NEW.order_id, 'amount', as_money(NEW.amount, NEW.currency));
BEGIN
  IF NEW.state IN ('paid', 'refunded') AND coalesce(OLD.state, '') NOT IN ('paid', 'refunded') THEN
    PERFORM publish('payment', NEW.id, 'PaymentCaptured', payload);
  END IF;
  IF NEW.state = 'refunded' AND OLD.state IS DISTINCT FROM 'refunded' THEN
    PERFORM publish('payment', NEW.id, 'PaymentRefunded', payload);
  END IF;
  RETURN NULL;
END $$;
CREATE TRIGGER publish AFTER INSERT OR UPDATE ON orders FOR EACH ROW EXECUTE FUNCTION publish_order();
CREATE TRIGGER publish AFTER INSERT OR UPDATE ON payments FOR EACH ROW EXECUTE FUNCTION publish_payment();

-- sell adds orders, each paid with one card of several; some are refunded, some cancelled.
CREATE PROCEDURE sell(number integer, since interval) LANGUAGE sql AS $$
  WITH placed AS (
    INSERT INTO orders (customer_id, currency, total, lines, created_at, cancelled_at)
    SELECT i % 40 + 1, (ARRAY['EUR', 'USD', 'JPY'])[i % 3 + 1], (i * 37 % 1000) + CASE WHEN i % 3 = 2 THEN 0 ELSE 0.99 END,
      jsonb_build_array(jsonb_build_object('sku', 'p-' || i % 7, 'quantity', i % 3 + 1, 'price', '5')),
      now() - since * i / number, CASE WHEN i % 11 = 0 THEN now() END
    FROM generate_series(1, number) i
    RETURNING id, currency, total
  ), paid AS (
    INSERT INTO payments (order_id, state, amount, currency)
    SELECT id, (ARRAY['paid', 'paid', 'pending', 'failed', 'refunded'])[id % 5 + 1], total, currency FROM placed
  )
  INSERT INTO shipments (order_id, carrier, sent_at)
  SELECT id, 'dhl', CASE WHEN id % 2 = 0 THEN now() END FROM placed
$$;
CALL sell(300, '5 days');
