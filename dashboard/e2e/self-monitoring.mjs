export function selfMonitoring() {}
