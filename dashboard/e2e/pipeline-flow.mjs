export function pipelineFlow() {}
