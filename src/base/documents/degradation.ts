/** The ways in which a release may make a service worse on purpose. Failed and hung requests are never intended. */
export const degradations = ['refusals', 'slowdown'] as const;

export type Degradation = (typeof degradations)[number];
