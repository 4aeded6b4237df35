# weir's defaults. Your weir.yaml only needs the settings that differ. `weir config` shows all effective values.
# Durations: 50ms, 30s, 12h, 180d. Sizes: 64MiB, 2GB.

kafka:
  brokers: [127.0.0.1:9092]
  client_id: weir
  tls:
    enabled: false
    ca_file: ""
    cert_file: ""
    key_file: ""
    server_name: ""
    insecure_skip_verify: false
  sasl:
    mechanism: ""               # PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, AWS_MSK_IAM
    username: ""
    password: ""
    password_file: ""
    token_file: ""              # for OAUTHBEARER; or set token_url to use a token endpoint
    token_url: ""
    scopes: []
    extensions: []              # for OAUTHBEARER: name=value
  compression: snappy           # or gzip, lz4, zstd, none
  max_request_bytes: 0          # 0: 100 MiB

# Input. A preset defines both source topics and event formats. `sources` lists them individually and overrides it:
#   sources: [{topic: shop.orders, mapping: canonical}, {topic: checkout, mapping: {preset: order-events, defaults: {currency: EUR}}}]
# Records may have any key. `intake: always` re-keys a whole source, which is cheaper if few keys are order ids
# (auto: weir decides before it first reads the topic; never).
preset: canonical               # canonical, order-events, dotted, shopify, woocommerce, stripe, adyen
sources: []
# How weir import and weir replay read exports in CSV or xlsx files:
#   tables: [{file: orders*.csv, columns: {order_id: Order, created_at: Date, total: Total}, currency: EUR}]
tables: []
# Custom order fields, for rules, metrics and the dashboard. Sources map them like other fields:
#   attributes: [{name: avs_result, help: Address check, values: [Y, N]}, {name: risk_score, type: number}]
attributes: []
shop:
  name: ""                      # for emails and Slack messages
  time_zone: UTC                # such as Europe/Berlin
  holidays: []                  # dates, such as [2026-12-25, 2027-01-01]
  dispute_limits: [visa=1.5%, mastercard=1.5%] # as in Visa's VAMP and Mastercard's ECM; your provider's may be lower
stored_value:                   # for sources that don't mark it themselves; * stands for any text
  gift_card_products: []        # ids or names, such as [GIFT-*, Wallet top-up]
  tip_products: []
  gift_card_methods: []         # payment methods, such as [Voucher]
  store_credit_methods: []
enrich:                         # files that add fields to events; they can be updated while weir runs
  ip_country_file: ""           # such as GeoLite2-Country.mmdb
  card_file: ""                 # CSV with the columns bin, country, brand and type
  rates_file: ""                # CSV with the columns date, currency and rate
  base_currency: EUR            # applies only with a rates file
schema_registry:                # for sources in Avro, Protobuf or JSON Schema
  urls: []
  username: ""
  password: ""
  password_file: ""
  tls:                          # for https URLs
    ca_file: ""
    cert_file: ""
    key_file: ""
    server_name: ""
    insecure_skip_verify: false
topics:
  prefix: ""                    # for weir's own topics and groups
  orders: orders
  payments: payments
  shipments: shipments
  accounts: ""                  # customer logins and account changes; "": none
  inventory: ""                 # stock by product; "": none
  products: ""                  # names, categories and costs by product id; "": none
  alerts: ""                    # "": alerts, with the prefix
  partitions: 8
  replication: 0                # 0: up to 3, depending on the number of brokers
  retention: 7d
  ensure: false
  cluster: kafka                # name of your Strimzi Kafka resource, for weir topics --format strimzi

groups: [orders, metrics, entities, alerts] # the default is always all groups
instance: ""                    # "": the host name
data_dir: weir-data
guarantee: exactly_once         # or at_least_once
commit_interval: 50ms
backlog_interval: 1s
session_timeout: 10s
heartbeat: 1s
cache_bytes: 64MiB
leave_on_stop: false
muted: false                    # true: sends no alerts while an upgrade is prepared
recover_ahead: true
standby: false
max_future: 5m

watermark:
  disorder: 0s
  idle: 30s
orders:
  retention: 180d

# Expired orders move to an archive, without cards, devices, addresses and free text.
facts:
  retention: 1100d              # 0: no archive
  keep_customers: true          # false drops customer ids and guests' email hashes, so returning customers count as new

# Events without an order_id wait until another event links their payment or shipment to an order.
aliases:
  use: auto                     # or always, never
  waiting_time: 3d
  waiting_events: 100000        # per partition, as is waiting_bytes
  waiting_bytes: 64MiB
metrics:
  file: ""                      # "": the built-in metrics.yaml
rules:
  file: ""                      # "": the built-in rules.yaml; `weir rules apply` changes rules while weir runs

monitors:
  file: ""                      # used until the monitors are first changed
  false_alarms: 1               # per month, in the whole shop
  least: 15%                    # smaller drops aren't incidents
  interval: 10s                 # between checks

# Answers before a payment: POST /v1/decide.
decide:
  mode: enforce                 # observe: approve everything, and record what weir would have done
  thresholds:                   # of the combined score; 0: off
    review: 50
    challenge: 70
    block: 0
  fallback: approve             # if weir can't check everything
  timeout: 50ms
  max_staleness: 30s
  remember: 1h
  retention: 30d
  hold_earlier: 1h

outcomes:
  maturity: 0s                  # age from which a paid order counts as good; 0s: estimated from your disputes
  learn_weekly: true            # search for better rules and a better model once a week; never starts them

# Webhook receivers, which get alerts in addition to the alerts topic:
#   webhooks: [{name: desk, url: "https://desk.example.com/alerts", format: cloudevents, events: [opened], secret_file: /run/secrets/desk}]
webhooks: []

# Where view servers hold and release orders. A target without a url is off.
verdicts:
  hold: review                  # block: hold only orders whose verdict is block
  within: 7d                    # older orders aren't held
  webhook:
    url: ""
    secret_file: ""
    header_file: ""
    tls: {ca_file: "", cert_file: "", key_file: "", server_name: "", insecure_skip_verify: false}
  shopify:
    url: ""                     # https://example.myshopify.com
    client_id: ""
    secret_file: ""             # the client secret; without client_id, an access token
  woocommerce:
    url: ""
    key_file: ""                # ck_KEY:cs_SECRET
    release_methods: [stripe, bacs, cheque, cod]

# Incoming webhooks from shop systems and payment providers. To rotate a secret, put both in the file, one per line.
providers:
  shopify_secret_file: ""       # "": their webhooks are refused
  woocommerce_secret_file: ""
  stripe_secret_file: ""
  adyen_secret_file: ""
  adyen_login_file: ""          # user:password
  adyen_capture: automatic      # manual: payments are captured on request
  adyen_manual_methods: []      # exceptions from adyen_capture, such as [paypal]
  adyen_automatic_methods: []
  test_orders: false            # true: orders and payments in test mode count, too

sink:
  postgres:
    url: ""                     # postgres://weir@db.example.com/shop?sslmode=verify-full
    password_file: ""
    schema: weir

# With a URL, weir sink clickhouse stores the facts there, and view servers keep none.
clickhouse:
  url: ""                       # https://weir@ch.example.com:8443/weir
  password_file: ""
  ca_file: ""
  cluster: ""                   # "": a single server

# For view servers with `serve.tables: remote`, which ask weir process for orders and entities.
remote_tables:
  listen: ""                    # on weir process, such as :9200
  advertise: ""                 # host or host:port; "": the address in listen, or the host name
  secret_file: ""               # the same on all instances and view servers
  serve_listen: ""              # on weir serve, such as :9300; new view servers then copy from running ones

serve:
  listen: 127.0.0.1:8080
  tables: copy                  # remote: keep no copy of orders and entities
  allowed_origins: []
  allowed_hosts: []             # names in the Host header, without ports; *: any
  connections: 12000            # total for live push
  connections_per_address: 2000 # clients behind a proxy share its address; then set it equal to connections
  subscriptions_per_client: 20000
  queries_per_client: 500       # four run at a time, the others wait
  backtests_per_client: 2       # the server runs at most three
  public_url: ""                # https://weir.example.com, optionally with a path; for links in webhooks
  profiles: false               # true: other machines can access /debug/pprof
  events_token_file: ""         # tokens for sending events from other machines; "": local only
  trusted_proxies: []           # 10.0.0.0/8
  allowed_networks: []          # private addresses that notifications from the dashboard may reach
  tls_cert_file: ""
  tls_key_file: ""
  hsts: auto                    # or on, subdomains (also covers subdomains), off
  shutdown_delay: 0s
access:
  sign_in: false                # true: people and programs need a token or account
  tokens_file: ""
  issuer: ""                    # https://login.example.com/realms/shop
  client_id: weir
  client_secret_file: ""
  secret_file: ""
  scopes: [profile, email]
  groups_claim: groups
  acr_values: []                # accepted authentication levels, such as two-factor
  hosted_domains: []            # with Google: the company's domains, such as shop.example
  viewers: [viewer]
  analysts: [analyst]
  admins: [admin]
  session: 12h
  idle: 1h                      # for OpenID Connect sessions; 0s: no limit
  audit_retention: 365d
  personal_data: analyst        # viewers see personal data masked
process:
  listen: ""
  tokens_file: ""               # may be the same as access.tokens_file
  tls_cert_file: ""
  tls_key_file: ""
  stock_goka: false
up:
  kafka_listen: 127.0.0.1:9092
  retention: 7d
  retention_bytes: 8MiB         # per partition of a stream topic
  generate: 0

generate:
  rate: 20
  orders: 0
  seed: 1
  start: ""
  life_scale: 0
  rhythm: true
  duplicates: 0.002
  fraud: default                # off; or fractions of all orders: card_testing_bot=0.002,account_takeover=0.001
  truth: ""
  output: ""
  as: ""
  dispute_reasons: false
replay:
  speed: max
  strict: false
  dry_run: false
inspect:
  server: http://127.0.0.1:8080
  from: auto
  token_file: ""
export:
  output: "-"
  format: ""
  partition: ""                 # hour or day: output is a folder
  from: ""                      # 2026-05-01, now-7d
  to: ""
bench:
  orders: 500000
  runs: 1
  rate: 5000
  warm: 15s
  measure: 45s
  growth: 1
  peer: ""
  flink: ""
  beside: ""
  clickhouse: ""
  profiles: ""
  clients: 0
  subs: 3
  stuck: 1%
  interval: 1s
  queries: 0
  decide: false
  hot: false
plan:
  orders_per_day: 0
  events_per_order: 8.4         # as in weir generate
  peak: 5
  core_hour: 0
output:
  format: text

log:
  level: info
  format: auto
traces:
  endpoint: ""
  share: 0
