/** The timeline's messages as plain objects, for the client and the HTTP API. */
import type * as wire from './gen/quorate.js';

export interface ChangedDocument {
  readonly key: string;
  readonly version: number;
  /** The stable version before the change, or 0 if the document did not exist. */
  readonly previousVersion: number;
  readonly deleted: boolean;
  /** True if either version is a secret. */
  readonly secret: boolean;
}

/** A value is empty if the setting was not set. */
export interface ChangedField {
  readonly name: string;
  readonly before: string;
  readonly after: string;
}

/** An entry of the timeline. Fields that do not apply are empty or 0. */
export interface Change {
  /** Increases with every entry. */
  readonly id: number;
  readonly revision: number;
  readonly atMs: number;
  /** A `ChangeKind`, or a kind that a later version has added. */
  readonly kind: string;
  /** The action, such as `published` or `rolled_back`. */
  readonly action: string;
  readonly namespace: string;
  readonly service: string;
  readonly instance: string;
  /** One document, or those of a release. */
  readonly documents: ChangedDocument[];
  readonly release: number;
  /** The change in one line, without its author and reason. */
  readonly summary: string;
  /** The name that the caller stated, and the authenticated user. */
  readonly author: string;
  readonly user: string;
  /** True if the cluster or an instance made the change. */
  readonly automatic: boolean;
  readonly reason: string;
  readonly commit: string;
  /** The settings that changed. Credentials are hidden. */
  readonly fields: ChangedField[];
  /** True if entries like this one can be undone, and the caller has the permission. */
  readonly undoable: boolean;
  /** An opaque ID that the entries of one change share, and the number of them that the caller may read. */
  readonly group: string;
  readonly groupSize: number;
  readonly commitAuthor: string;
  /** The Git commit's subject. Empty unless the caller may read the whole change. */
  readonly subject: string;
  /** The layer that changed the document, as `namespace/key`, if the caller may read it. */
  readonly layer: string;
  /** The ID of the entry that has undone this one. */
  readonly undoneBy: number;
  /** True if the entry returns something to an earlier state, by an undo, a rollback or an abort. */
  readonly isUndo: boolean;
  /** The schema's pattern, or the name of the user, role, token, issuer, quota, webhook or member. */
  readonly name: string;
  /** The reason for bypassing a freeze or a release policy. */
  readonly override: string;
  /** The texts of a changed schema. Each is empty if there was none. */
  readonly schema?: { readonly before: string; readonly after: string } | undefined;
}

/** A possible cause: a change made shortly before a service became degraded. It may be unrelated. */
export interface CandidateChange {
  /**
   * `service` (the service itself changed), `reads` (it reads the document), `name` (the document is named after it),
   * `quota` (a quota covers it) or `access` (a revoked grant covered it).
   */
  readonly relation: string;
  /**
   * From the likeliest cause: `earlier` (it preceded the incident), `later`, `symptom` (instances left by themselves) or
   * `response` (an undo or a drain during the incident).
   */
  readonly role: string;
  readonly change: Change;
}

/** A degraded service. Usable instances are UP and PASSING. */
export interface Degradation {
  readonly namespace: string;
  readonly service: string;
  readonly sinceMs: number;
  readonly usableBefore: number;
  readonly usable: number;
  readonly instances: number;
  /** True if all instances were drained or deregistered, and none failed. */
  readonly removed?: boolean | undefined;
  /** The newest first. */
  readonly candidates: CandidateChange[];
}

export function plainChange(message: wire.ChangeEntry): Change {
  const { id, revision, atMs, kind, action, namespace, service, instance, release, summary } = message;
  const { author, user, automatic, reason, commit, undoable } = message;
  const { group, groupSize, commitAuthor, subject, layer, undoneBy, name, override, schema } = message;
  return {
    ...{ id, revision, atMs, kind, action, namespace, service, instance, release, summary },
    ...{ author, user, automatic, reason, commit, undoable },
    ...{ group, groupSize, commitAuthor, subject, layer, undoneBy, name, override },
    isUndo: message.isUndo,
    ...(schema && { schema: { before: schema.before, after: schema.after } }),
    documents: message.documents.map(({ key, version, previousVersion, deleted, secret }) => ({
      key,
      version,
      previousVersion,
      deleted,
      secret,
    })),
    fields: message.fields.map(({ name, before, after }) => ({ name, before, after })),
  };
}

export function plainDegradation(message: wire.Degradation): Degradation {
  const { namespace, service, sinceMs, usableBefore, usable, instances, removed } = message;
  const candidates = message.candidates.flatMap(({ relation, role, change: entry }) => {
    if (!entry) return [];
    const change = plainChange(entry);
    return { relation, role, change };
  });
  return { namespace, service, sinceMs, usableBefore, usable, instances, removed, candidates };
}
