import { Part } from './gen/quorate/v1/Part.js';

/** The enum Part, by the names that the client and the HTTP API use. */
export const parts = { own: Part.OWN, whole: Part.WHOLE } as const;
