export function setAsideDownloadVariables(env?: NodeJS.ProcessEnv): void;
export function downloadVariables(env?: NodeJS.ProcessEnv): Record<string, string>;
