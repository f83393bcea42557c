export const dist: string;
export function withImports(entries: readonly string[]): string[];
