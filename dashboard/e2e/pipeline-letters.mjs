export function pipelineLetters() {}
