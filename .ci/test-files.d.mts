export const allFiles: readonly string[];
export const gateFiles: readonly string[];
export const withMembers: readonly string[];
export const withoutMembers: readonly string[];
export const longProjects: Readonly<Record<'shared' | 'isolated' | 'models' | 'drills', readonly string[]>>;
export function startsMembers(test: string): boolean;
export function mayRepeat(failure: { readonly step: string; readonly file: string }): boolean;
