export function pipelineEvents() {}
