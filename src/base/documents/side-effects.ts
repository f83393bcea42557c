/** The ways in which a release may make a service worse on purpose. Failed and hung requests are never intended. */
export const sideEffects = ['refusals', 'slowdown'] as const;

export type SideEffect = (typeof sideEffects)[number];
