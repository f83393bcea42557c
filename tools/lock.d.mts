export function takeLock(job: string): Promise<void>;
