export function pipelineMetrics() {}
