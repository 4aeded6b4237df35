<?php

// A stand-in for the parts of WordPress and WooCommerce that weir's plugin uses. It tries to pay for one order, running
// the hooks in the sequence of WooCommerce 11, and prints what happened. See woocommerce_plugin_test.go.

namespace Automattic\WooCommerce\StoreApi\Exceptions {
    class RouteException extends \Exception
    {
        public function __construct($code, $message, $status) { parent::__construct($message, $status); }
    }
}

namespace {
    const ABSPATH = '/';
    set_error_handler(function ($level, $message, $file, $line) {
        fwrite(STDERR, "$file:$line: $message\n");
        exit(1);
    });
    $run = json_decode($argv[1], true);
    $options = ['weir_enforce' => $run['Enforce'] ? 'yes' : 'no', 'weir_proxies' => $run['Proxies']];
    $hooks = [];
    $_SERVER = ['REMOTE_ADDR' => '198.51.100.' . $run['Order'], 'HTTP_X_FORWARDED_FOR' => '203.0.113.1, 203.0.113.2'];
    $_POST = ['payment_method' => 'card'];

    function add_filter($name, $callback, $priority = 10, $n = 1) { $GLOBALS['hooks'][$name][] = [$callback, $n]; }
    function add_action(...$args) { add_filter(...$args); }
    function run_hook($name, ...$args)
    {
        foreach ($GLOBALS['hooks'][$name] ?? [] as [$callback, $n]) {
            $callback(...array_slice($args, 0, $n));
        }
    }
    function get_option($name) { return $GLOBALS['options'][$name] ?? false; }
    function update_option($name, $value) { $GLOBALS['options'][$name] = $value; }
    function __($text) { return $text; }
    function esc_html($text) { return htmlspecialchars($text); }
    function esc_html__($text) { return esc_html($text); }
    function plugin_basename($file) { return 'weir/weir.php'; }
    function wp_unslash($value) { return $value; }
    function wc_clean($value) { return $value; }
    function wp_json_encode($value) { return json_encode($value); }
    function wc_get_user_agent() { return 'Firefox'; }
    function wc_get_price_decimals() { return 2; }
    function wc_get_order($id) { return $GLOBALS['order']; }
    function wc_add_notice($message, $type)
    {
        $GLOBALS['notices']++;
        run_hook('woocommerce_add_error', $message);
    }
    if (!function_exists('mb_substr')) {
        function mb_substr($text, $from, $n) { return substr($text, $from, $n); }
    }
    function WC()
    {
        return new class {
            public function payment_gateways() { return new class {
                public function payment_gateways() { return ['card' => true]; }
            }; }
        };
    }

    class WP_Error
    {
        public function get_error_message() { return 'no response'; }
    }
    function wp_remote_retrieve_response_code($response) { return $response['code']; }
    function wp_remote_retrieve_body($response) { return $response['body']; }
    function wp_remote_post($url, $args)
    {
        $headers = array_map(fn($name) => "$name: {$args['headers'][$name]}", array_keys($args['headers']));
        $context = stream_context_create(['http' => ['method' => 'POST', 'header' => $headers, 'ignore_errors' => true,
            'content' => $args['body'], 'timeout' => $GLOBALS['run']['Impatient'] ? $args['timeout'] : 60]]);
        set_error_handler(fn() => true);
        $stream = fopen($url, 'r', false, $context);
        restore_error_handler();
        return !$stream ? new WP_Error() : ['body' => stream_get_contents($stream),
            'code' => (int) explode(' ', stream_get_meta_data($stream)['wrapper_data'][0])[1]];
    }

    class WP_REST_Request
    {
        public function get_route() { return '/wc/store/v1/checkout'; }
    }
    class WP_REST_Response
    {
        public function __construct(private bool $isError) {}
        public function is_error() { return $this->isError; }
    }
    class WC_Order_Item_Product
    {
        public function get_product_id() { return 12; }
        public function get_quantity() { return 3; }
        public function get_total() { return '10.00'; }
    }
    class WC_Order
    {
        public array $meta = [];
        public array $notes = [];

        public function __construct(public array $fields) {}
        public function __call($name, $args)
        {
            $field = preg_replace('/^get_/', '', $name);
            return array_key_exists($field, $this->fields) ? $this->fields[$field] : trigger_error("no method $name");
        }
        public function has_status($status) { return $this->fields['status'] === $status; }
        public function add_order_note($note) { $this->notes[] = $note; }
        public function add_meta_data($key, $value) { $this->meta[] = (object) compact('key', 'value'); }
        public function update_meta_data($key, $value)
        {
            $this->meta = array_values(array_filter($this->meta, fn($m) => $m->key !== $key));
            $this->add_meta_data($key, $value);
        }
        public function get_meta($key, $single = true)
        {
            $found = array_values(array_filter($this->meta, fn($m) => $m->key === $key));
            return $single ? $found[0]->value ?? '' : $found;
        }
        public function set_date_modified($time) {}
        public function save() {}
        public function save_meta_data() {}
    }

    $id = $run['Order'];
    $isApi = $run['Way'] === 'store-api';
    $order = new WC_Order(['id' => $id, 'order_number' => "N-$id", 'status' => 'pending', 'needs_payment' => true,
        'date_paid' => null, 'created_via' => $isApi ? 'store-api' : 'checkout', 'payment_method' => 'card',
        'currency' => 'EUR', 'total' => '11.90', 'items' => [new WC_Order_Item_Product()], 'coupon_codes' => [],
        'customer_id' => $id, 'user' => (object) ['ID' => $id, 'user_registered' => '2020-01-01 00:00:00'],
        'billing_email' => "kim$id@example.com", 'billing_country' => $run['Country'] ?: 'DE',
        'shipping_country' => 'DE', 'shipping_address_1' => "Musterweg $id", 'shipping_address_2' => '',
        'shipping_city' => 'Berlin', 'shipping_postcode' => '10115']);
    $created = gmdate('Y-m-d\TH:i:s');
    require $run['Plugin'];
    run_hook('woocommerce_init');

    // The gateway declines the card d, and accepts p. A try that the plugin refuses prints r.
    $results = '';
    foreach (str_split($run['Cards']) as $card) {
        $notices = 0;
        try {
            if ($isApi) {
                $order->fields['status'] = 'pending';
                run_hook('woocommerce_store_api_checkout_order_processed', $order);
            } elseif ($run['Way'] === 'classic') {
                run_hook('woocommerce_checkout_order_processed', $id, [], $order);
            } else {
                run_hook('woocommerce_before_pay_action', $order);
            }
        } catch (Exception $e) {
            wc_add_notice($e->getMessage(), 'error');
        }
        $results .= $result = $notices > 0 ? 'r' : $card;
        if ($result === 'd' && !$order->has_status('failed')) {
            $order->fields['status'] = 'failed';
            run_hook('woocommerce_order_status_failed', $id);
        }
        if ($isApi) {
            run_hook('rest_request_after_callbacks', new WP_REST_Response($result !== 'p'), [], new WP_REST_Request());
        } elseif ($result === 'd') {
            wc_add_notice('Your card was declined.', 'error');
        } elseif ($result === 'p') {
            run_hook('woocommerce_payment_successful_result', []);
        }
        run_hook('shutdown');
    }
    echo json_encode(['Results' => $results, 'Notes' => $order->notes, 'Webhook' => ['id' => $id, 'number' => "N-$id",
        'order_key' => "wc_order_$id", 'status' => $order->get_status(), 'currency' => 'EUR', 'total' => '11.90',
        'created_via' => $order->get_created_via(), 'customer_id' => $id, 'payment_method' => 'card',
        'date_created_gmt' => $created, 'date_modified_gmt' => gmdate('Y-m-d\TH:i:s'), 'meta_data' => $order->meta]]);
}
