/** Limits on the change log and on the possible causes that it yields. */
import { MiB } from './units.js';

export const changeLogLimits = {
  /** The state machine enforces these two. An entry counts once for every 400 characters of its record. */
  changeLogEntries: 100_000,
  usablePoints: 50_000,
  /** How far back to look for the possible causes of a degraded service, and how many to list. */
  candidateWindowMs: 1_800_000,
  candidateChanges: 5,
  /** How long a member remembers which documents a service has read, and the memory for that. */
  formerReaderMs: 3_600_000,
  formerReaderBytes: 8 * MiB,
  /** The most distinct selections of a service's programs that a member examines, and the most documents that it reports. */
  serviceSelections: 200,
  serviceDocuments: 200,
} as const;
