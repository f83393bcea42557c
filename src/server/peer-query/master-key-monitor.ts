/** Raises the `masterkey` alarm if this member lacks a master key that the cluster's secrets depend on. */
import type { Boundary } from '../../base/faults.js';
import type { Revision } from '../../base/ids.js';
import type { Log } from '../../base/log.js';
import { isSameMaster, type MasterKeyId } from '../../core/model/secret.js';
import type { Alarms } from '../../replica/monitor/alarms.js';
import type { Replica } from '../../replica/types.js';
import { PeerQuerier } from './peer-querier.js';
import type { PeerQueryResults } from './queries.js';

/** Key files change without notice, so they are polled. */
const checkEveryMs = 1_000;

export class MasterKeyMonitor {
  /** The key file is this member's own. Only the list of needed keys waits. */
  readonly waitsUntilCurrent = false;
  readonly periodic = { everyMs: checkEveryMs, run: () => this.boundary.round('key files', () => this.check()) };
  private readonly querier: PeerQuerier<'masterKeys'>;
  private readonly boundary: Boundary;
  /** The master keys that wrap data keys, as of the last scan. */
  private scanned: { readonly revision: Revision; readonly keys: readonly MasterKeyId[] } | undefined;
  private needed: readonly MasterKeyId[] = [];
  private isStopped = false;

  constructor(
    private readonly replica: Replica,
    private readonly alarms: Pick<Alarms, 'set'>,
    log: Log,
  ) {
    this.querier = new PeerQuerier(replica, 'masterKeys');
    this.boundary = replica.faults.boundary('master-keys', log);
  }

  stop(): void {
    this.isStopped = true;
  }

  private async check(): Promise<void> {
    const { replica } = this;
    if (!replica.machine.secrets.master) return;
    const { memberId: member, memberName } = replica;
    const { responses } = await this.querier.queryEach((name) => (name === memberName ? null : undefined));
    if (this.isStopped) return;
    const file = responses.get(memberName);
    if (replica.isCurrent) this.needed = this.neededKeys((key) => file !== undefined && !hasKey(file, key));
    const message = file && describeProblem(memberName, file, this.needed);
    const since = replica.alarms.find((each) => each.kind === 'masterkey' && each.member === member)?.since;
    this.alarms.set('masterkey', message ? [{ kind: 'masterkey', member, since: since ?? Date.now(), message }] : []);
  }

  /**
   * Returns the master key in use, and older ones that still wrap a data key. Scanning reads every data key, so it is
   * repeated only when the master key has changed, or when an older key that is missing may have become unnecessary.
   */
  private neededKeys(isMissing: (key: MasterKeyId) => boolean): MasterKeyId[] {
    const { secrets, revision } = this.replica.machine;
    const { master, masterRevision } = secrets;
    if (!master) return [];
    const older = () => this.scanned?.keys.filter((key) => !isSameMaster(key, master)) ?? [];
    const scannedAt = this.scanned?.revision ?? 0;
    if (scannedAt < masterRevision || (scannedAt < revision && older().some(isMissing))) {
      const wrapping = secrets.dataKeys().map(({ master: key }) => [`${key.name} ${key.fingerprint}`, key] as const);
      this.scanned = { revision, keys: [...new Map(wrapping).values()] };
    }
    return [master, ...older()];
  }
}

function hasKey({ keys }: PeerQueryResults['masterKeys'], wanted: MasterKeyId): boolean {
  return keys.some((key) => isSameMaster(key, wanted));
}

/** Alarms are not limited to administrators, so the message omits the file's path and the error from reading it. */
function describeProblem(
  member: string,
  file: PeerQueryResults['masterKeys'],
  needed: readonly MasterKeyId[],
): string | undefined {
  const missing = needed.filter((key) => !hasKey(file, key)).map(({ name }) => name);
  if (missing.length === 0) return undefined;
  let cause = '';
  if (file.problem) cause = ' (its key file is missing or unusable)';
  else if (file.keys.some(({ name }) => missing.includes(name))) cause = ' (it has a different key of that name)';
  return `${member} does not have master key ${missing.join(', ')}${cause}, so requests for secrets fail on it: copy secrets.keys from another member; "quorate secrets status" shows details`;
}
