/**
 * The highest version numbers of all removed namespaces. A removal leaves no trace of the name, so any new namespace
 * might be a removed one, and its versions start above these.
 */
import { decodeJson } from '../../../base/bytes.js';
import { type Key, NO_LEASE } from '../../../base/ids.js';
import type { KeyVersion } from '../../model/key-version.js';
import type { KeySpace } from '../kv/key-space.js';

const RECORD = '/quorate/removed-versions' as Key;

/** Stored as JSON, so the field names are part of the storage format. */
export interface HighestVersions {
  readonly document: number;
  readonly settings: number;
}

export class RemovedVersions {
  highest: HighestVersions = { document: 0, settings: 0 };

  constructor(private readonly keys: KeySpace) {}

  /** The revision of the last removal, or 0. */
  get revision(): number {
    return this.keys.index.get(RECORD)?.modRevision ?? 0;
  }

  /** Writes the record in the open revision, even if the numbers are not higher. */
  raise({ document, settings }: HighestVersions): void {
    this.highest = {
      document: Math.max(document, this.highest.document),
      settings: Math.max(settings, this.highest.settings),
    };
    this.keys.put(RECORD, Buffer.from(JSON.stringify(this.highest)), NO_LEASE);
  }

  /** Restores the numbers from a snapshot. Called for every key version, in revision order. */
  load({ key, value, deleted }: KeyVersion): void {
    if (key === RECORD && !deleted) this.highest = decodeJson<HighestVersions>(value);
  }
}
