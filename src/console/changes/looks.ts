/** The icon and the color of each kind of entry. A new kind does not compile without one. */
import type { ChangeKind } from '../../base/change-kinds.js';
import type { ChangeEntry } from '../../wire/http/change-log.js';

/** `bad` takes something away, `warn` holds it back, and `ok` gives it back. An ordinary edit is `info`, never `ok`. */
type Tone = 'bad' | 'warn' | 'ok' | 'info' | 'rest';

const edits = { added: 'info', changed: 'info', removed: 'bad' } as const;

export const kindLooks = {
  document: { icon: 'config', tones: { published: 'info', deleted: 'bad', rolled_back: 'warn' } },
  release: {
    icon: 'releases',
    tones: {
      started: 'info',
      advanced: 'info',
      paused: 'warn',
      suspended: 'warn',
      resumed: 'info',
      promoted: 'ok',
      aborted: 'warn',
      rolled_back: 'bad',
    },
  },
  settings: { icon: 'settings', tones: { changed: 'info' } },
  override: { icon: 'power', tones: { set: 'bad', cleared: 'ok', weight_set: 'info', weight_cleared: 'info' } },
  drain: { icon: 'drain', tones: { started: 'warn', ended: 'ok', self_drained: 'rest' } },
  deployment: { icon: 'package', tones: { started: 'rest' } },
  outage: { icon: 'bolt', tones: { down: 'bad', recovered: 'ok' } },
  // `failback` is also recorded when a service loses its remote instances without having recovered.
  failover: { icon: 'swap', tones: { failover: 'warn', failback: 'rest', evacuated: 'warn', returned: 'info' } },
  policy: { icon: 'shield', tones: { changed: 'info', schema_set: 'info', schema_deleted: 'bad' } },
  freeze: { icon: 'freeze', tones: { started: 'info', ended: 'rest' } },
  instance: { icon: 'hosts', tones: { ...edits, deregistered: 'bad' } },
  nacos: { icon: 'services', tones: edits },
  maintenance: { icon: 'wrench', tones: { ...edits, changed: 'rest' } },
  history: { icon: 'changes', tones: edits },
  namespace: { icon: 'folder', tones: edits },
  access: { icon: 'user', tones: edits },
  issuer: { icon: 'access', tones: edits },
  quota: { icon: 'usage', tones: edits },
  webhook: { icon: 'webhooks', tones: edits },
  encryption: { icon: 'keys', tones: edits },
  member: { icon: 'members', tones: { ...edits, promoted: 'info' } },
  restore: { icon: 'archive', tones: { restored: 'warn', loss_accepted: 'bad' } },
} as const satisfies Record<ChangeKind, { icon: string; tones: Record<string, Tone> }>;

/** These actions reverse the usual meaning of their kind, which color alone must not have to show. */
const actionIcons = new Map<string, 'trash' | 'back' | 'yes'>([
  ['deleted', 'trash'],
  ['schema_deleted', 'trash'],
  ['removed', 'trash'],
  ['deregistered', 'trash'],
  ['rolled_back', 'back'],
  ['aborted', 'back'],
  ['recovered', 'yes'],
]);

const looks = new Map(Object.entries(kindLooks));

type Described = Pick<ChangeEntry, 'kind' | 'action' | 'fields'> & Partial<Pick<ChangeEntry, 'isUndo'>>;

/** A kind or action from a newer member gets a neutral look. */
export function lookOf(entry: Described) {
  const look = looks.get(entry.kind);
  const tones: Readonly<Record<string, Tone>> = look?.tones ?? {};
  return {
    icon:
      actionIcons.get(entry.action) ??
      (entry.isUndo ? ('back' as const) : undefined) ??
      look?.icon ??
      ('edit' as const),
    tone: revokes(entry) ? 'bad' : (tones[entry.action] ?? 'rest'),
  };
}

function revokes({ kind, fields }: Described): boolean {
  return kind === 'access' && fields.some(({ name, before }) => before && (name === 'grants' || name === 'roles'));
}
