import { Part } from './gen/quorate/v1/Part.js';

/** Maps the names used by the client and the HTTP API to the Part enum. */
export const parts = { own: Part.OWN, whole: Part.WHOLE } as const;
