/** Turns a stored entry into the one that APIs return. The wording is not stored, so it can change between versions. */

import { unreachable } from '../../base/assert.js';
import { formatDuration } from '../../base/text/duration.js';
import { formatInstant } from '../../base/text/instant.js';
import { whyNotUndoable } from '../../core/machine/changes/declarations.js';
import { isDirectUndo } from '../../core/machine/changes/related-entries.js';
import {
  type ChangeEntry,
  type FailoverChange,
  isWeightChange,
  keysOfEntry,
  type ReleaseChange,
  type StatusChange,
  type WeightChange,
} from '../../core/model/change-entry.js';
import { fullName } from '../../core/model/config-keys.js';
import { coveredBy } from '../../core/model/config-schema.js';
import { need } from '../../core/model/grant.js';
import { displayText } from '../../core/model/messages/display.js';
import type { Change, ChangedField } from '../../wire/proto/plain-change.js';
import { policyFields, serviceFields } from './changed-fields.js';
import { resourceFields, resourceSummary } from './describe-resource.js';
import { someOf } from './some-of.js';
import type { Viewer } from './visibility.js';

const memberVerbs = { added: 'Added', promoted: 'Promoted', changed: 'Changed', removed: 'Removed' };

/** TimelineView adds the fields that depend on other entries. */
type Described = Omit<Change, 'group' | 'groupSize' | 'subject' | 'undoneBy'>;

/**
 * @param entry the part that the viewer may see
 * @param isUndo see `isUndo` in ChangeLog, which also knows about layers
 */
export function describeEntry(entry: ChangeEntry, viewer: Viewer, isUndo = isDirectUndo(entry)): Described {
  const { id, revision, atMs, kind, action, namespace, author = '', user = '', reason = '', commit = '' } = entry;
  const documents = entry.kind === 'document' ? [entry] : entry.kind === 'release' ? entry.documents : [];
  const fields = fieldsOf(entry, viewer);
  const layer = layerOf(entry, viewer);
  return {
    id,
    revision,
    atMs,
    kind,
    action,
    namespace,
    service: 'service' in entry ? entry.service : '',
    instance: 'instance' in entry ? entry.instance : '',
    documents: documents.map(({ key, version, previousVersion = 0, deleted = false, secret = false }) => ({
      key,
      version,
      previousVersion,
      deleted,
      secret,
    })),
    release: ('release' in entry && entry.release) || 0,
    summary:
      asUndo(entry, summaryOf(entry, fields)) +
      (layer && `, because its layer ${layer} ${isUndo ? 'was rolled back' : 'changed'}`),
    isUndo,
    author,
    user,
    automatic: entry.automatic ?? false,
    reason: kind === 'release' && entry.automatic && reason ? displayText(reason) : reason,
    commit,
    fields,
    undoable: isUndoable(entry, viewer),
    commitAuthor: entry.commitAuthor ?? '',
    layer,
    name: 'pattern' in entry ? entry.pattern : 'name' in entry ? entry.name : '',
    override: entry.override ?? '',
    ...('pattern' in entry &&
      (entry.before ?? entry.after) && { schema: { before: entry.before ?? '', after: entry.after ?? '' } }),
  };
}

/** Names the entries that an entry has undone. */
export function undoneText({ undoes = [] }: ChangeEntry): string {
  return `${undoes.length > 1 ? 'entries' : 'entry'} ${someOf(undoes.map(String))}`;
}

/** Without the prefix, a fix would read like the fault. It comes first, because long lines are cut off. */
function asUndo(entry: ChangeEntry, summary: string): string {
  if (!entry.undoes?.length) return summary;
  return `Undo of ${undoneText(entry)}: ${summary.charAt(0).toLowerCase()}${summary.slice(1)}`;
}

function layerOf(entry: ChangeEntry, viewer: Viewer): string {
  const layers = entry.kind === 'document' ? entry.layers : undefined;
  const layer = layers?.find(({ namespace, key }) => viewer.allows(need.document('read', namespace, key)));
  return layer ? fullName(layer) : '';
}

function fieldsOf(entry: ChangeEntry, viewer: Viewer): ChangedField[] {
  const field = (name: string, before: string | number = '', after: string | number = '') => [
    { name, before: String(before), after: String(after) },
  ];
  if ('fields' in entry) return resourceFields(entry);
  if (entry.kind === 'settings') return serviceFields(entry);
  if (entry.kind === 'policy') return entry.action === 'changed' ? policyFields(entry, viewer) : [];
  if (entry.kind === 'deployment') return field('version', entry.previousVersion, entry.version);
  if ((entry.kind !== 'override' && entry.kind !== 'drain') || entry.action === 'self_drained') return [];
  return isWeightChange(entry)
    ? field('weight', entry.before, entry.after)
    : field('status', entry.before?.status, entry.after?.status);
}

function summaryOf(entry: ChangeEntry, fields: readonly ChangedField[]): string {
  if ('fields' in entry) return resourceSummary(entry);
  const { namespace } = entry;
  const service = 'service' in entry ? `${namespace}/${entry.service}` : '';
  const changed = fields.length > 0 ? `: ${someOf(fields.map(({ name }) => name))}` : '';
  switch (entry.kind) {
    case 'document': {
      const name = `${namespace}/${entry.key}`;
      if (entry.undoesCreation) return `Deleted ${name} to undo its creation`;
      if (entry.rollbackTo && entry.deleted) return `Deleted ${name} by a rollback to version ${entry.rollbackTo}`;
      if (entry.rollbackTo) return `Rolled back ${name} to version ${entry.rollbackTo}`;
      return entry.deleted ? `Deleted ${name}` : `Published ${name} version ${entry.version}`;
    }
    case 'release':
      return releaseSummary(entry, someOf(entry.documents.map(({ key }) => `${namespace}/${key}`)));
    case 'settings':
      return `Changed the settings of ${service}${changed}`;
    case 'drain':
    case 'override':
      if (entry.action !== 'self_drained') return overrideSummary(entry, `${service}/${entry.instance}`);
      return entry.count > 1
        ? `Instances of ${service} drained themselves ${entry.count} times`
        : `${service}/${entry.instance} drained itself`;
    case 'deployment':
      return `Deployed ${service} version ${entry.version}${entry.previousVersion ? ` (was ${entry.previousVersion})` : ''}`;
    case 'outage': {
      if (entry.action === 'down') return `${service} has no usable instance (${entry.instances} registered)`;
      const seconds = Math.max(1, Math.round((entry.atMs - (entry.downSinceMs ?? entry.atMs)) / 1_000));
      return `${service} recovered after ${formatDuration(seconds * 1_000)}`;
    }
    case 'failover':
      return failoverSummary(entry, service);
    case 'policy':
      if (entry.action === 'changed') return `Changed the rules of namespace ${namespace}${changed}`;
      return `${entry.action === 'schema_set' ? 'Set' : 'Deleted'} the schema ${namespace}/${entry.pattern}`;
    case 'freeze':
      if (entry.untilMs === undefined) return `Ended the freeze of namespace ${namespace}`;
      return `Froze namespace ${namespace} until ${formatInstant(entry.untilMs).slice(0, 19).replace('T', ' ')} UTC`;
    case 'instance':
      return `Deregistered ${entry.count > 1 ? `${entry.count} instances of ${service}` : `${service}/${entry.instance}`}`;
    case 'member':
      return `${memberVerbs[entry.action]} member ${entry.name}`;
    case 'restore':
      return entry.action === 'restored'
        ? `Restored the cluster from a backup of revision ${entry.fromRevision}`
        : `Accepted the loss of the writes after revision ${entry.fromRevision}`;
    default:
      return unreachable(entry);
  }
}

function releaseSummary({ action, release, step, steps }: ReleaseChange, documents: string): string {
  const verbs = {
    started: 'Started',
    advanced: 'Advanced',
    paused: 'Paused',
    suspended: 'Suspended',
    resumed: 'Resumed',
    promoted: 'Promoted',
    aborted: 'Aborted',
    rolled_back: 'Rolled back',
  };
  return `${verbs[action]} release ${release} of ${documents}${action === 'advanced' ? ` to step ${step} of ${steps}` : ''}`;
}

function failoverSummary({ action, region, usable }: FailoverChange, service: string): string {
  if (action === 'evacuated') return `Evacuated ${service} to region ${region}`;
  if (action === 'returned') return `Ended the evacuation of ${service} to region ${region}`;
  if (action === 'failover') return `${service} ${usable > 0 ? 'also uses' : 'failed over to'} region ${region}`;
  return usable > 0
    ? `${service} failed back from region ${region}`
    : `${service} lost its instances in region ${region}, and has no usable local one`;
}

function overrideSummary(entry: StatusChange | WeightChange, instance: string): string {
  if (isWeightChange(entry))
    return entry.after ? `Set the weight of ${instance} to ${entry.after}` : `Reset the weight of ${instance}`;
  const { before, after, direct, directAfter } = entry;
  const override = after
    ? `Set the status override of ${instance} to ${after.status}`
    : `Cleared the status override of ${instance}`;
  if (directAfter) return `${override}, and returned it to ${directAfter}`;
  if (after && after.status === before?.status) return `Changed the reason why ${instance} is ${after.status}`;
  if (entry.kind === 'drain') return after ? `Drained ${instance}` : `Ended the drain of ${instance}`;
  if (after) return `Set ${instance} to ${after.status}`;
  return direct ? `Cleared the ${before?.status} status of ${instance}` : override;
}

function isUndoable(entry: ChangeEntry, viewer: Viewer): boolean {
  if (whyNotUndoable(entry) !== undefined) return false;
  if ('service' in entry) return viewer.allows(need.service('manage', entry.namespace, entry.service));
  if (entry.kind === 'policy') return viewer.allows('pattern' in entry ? coveredBy('write', entry) : need.admin);
  return keysOfEntry(entry).every((key) => viewer.allows(need.document('write', entry.namespace, key)));
}
