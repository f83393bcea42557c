/** The wording of the entries that are recorded field by field. */
import { formatDuration } from '../../base/text/duration.js';
import { formatInstant } from '../../base/text/instant.js';
import type { FieldValue, ResourceChange } from '../../core/model/change-entry.js';
import { hiddenValue } from '../../core/model/check-secrets.js';
import { quotaOwnerText } from '../../core/model/quota.js';
import type { ChangedField } from '../../wire/proto/plain-change.js';
import { someOf } from './some-of.js';

const verbs = { added: 'Added', changed: 'Changed', removed: 'Removed' };
/** The latest time that a Date can hold. A rule without an expiry has a later one. */
const maxDateMs = 8.64e15;

export function resourceFields({ fields }: ResourceChange): ChangedField[] {
  return fields.map(({ name, before, after, hidden }) => {
    const shown = (value: FieldValue) => (hidden ? (value ? hiddenValue : '') : textOf(name, value));
    return { name, before: shown(before), after: shown(after) };
  });
}

function textOf(name: string, value: FieldValue = ''): string {
  if (typeof value === 'object') return value.join(', ');
  if (typeof value !== 'number' || !name.endsWith('Ms')) return String(value);
  if (!name.endsWith('AtMs')) return formatDuration(value);
  return value > maxDateMs ? '' : formatInstant(value);
}

export function resourceSummary(entry: ResourceChange): string {
  const { action, namespace, name, fields } = entry;
  const plain = (subject: string) =>
    `${verbs[action]} ${subject}${action === 'changed' ? `: ${someOf(fields.map((field) => field.name))}` : ''}`;
  switch (entry.kind) {
    case 'access':
      if (entry.type === 'authentication' && fields[0]?.name === 'sessionKey') return 'Rotated the session signing key';
      if (entry.type === 'authentication') return `${fields[0]?.after ? 'Enabled' : 'Disabled'} authentication`;
      return grantSummary(entry, `${entry.type} ${name}`) ?? plain(`${entry.type} ${name}`);
    case 'issuer':
    case 'webhook':
      return plain(`${entry.kind} ${name}`);
    case 'encryption':
      return `${verbs[action]} the master key`;
    case 'namespace':
      return plain(`the namespace ${namespace}`);
    case 'quota':
      return plain(`the quota of ${quotaOwnerText(entry)}`);
    case 'nacos':
      return plain(`the Nacos service ${namespace}/${entry.service}`);
    case 'instance':
      return plain(`${namespace}/${entry.service}/${entry.instance}`);
    case 'maintenance':
      return `${fields[0]?.after ? 'Started' : 'Ended'} the maintenance of node ${name}, which runs ${namespace}/${entry.service}`;
    case 'history':
      return `${entry.version ? `Redacted version ${entry.version}` : 'Purged the history'} of ${namespace}/${entry.key}`;
  }
}

/** Returns undefined unless the entry only grants or only revokes. */
function grantSummary({ action, fields: [field, other] }: ResourceChange, holder: string): string | undefined {
  if (action !== 'changed' || other || (field?.name !== 'grants' && field?.name !== 'roles')) return undefined;
  const { name, before, after } = field;
  const items = before ?? after;
  if ((before && after) || typeof items !== 'object') return undefined;
  const named = someOf(items.map((item) => (name === 'roles' ? `role ${item}` : `"${item}"`)));
  return before ? `Revoked ${named} from ${holder}` : `Granted ${named} to ${holder}`;
}
