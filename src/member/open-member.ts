/** Opens a member's data directory and determines its identity from the settings, the directory or the cluster. */

import { present } from '../base/assert.js';
import { ExitCode, FatalError } from '../base/errors.js';
import type { ClusterId, MemberId } from '../base/ids.js';
import type { Log } from '../base/log.js';
import type { MemberInfo } from '../replica/types.js';
import { LevelStore } from '../storage/leveldb.js';
import type { VerifiedDatabase } from '../storage/leveldb-files/open-files.js';
import { openStore } from '../storage/member-store.js';
import type { Identity, StoredState } from '../storage/store.js';
import { membershipCodec } from '../wire/proto/membership.js';
import { ignoredEdits } from './ignored-edits.js';
import type { JoinOptions } from './settings/join.js';
import type { MemberSettings, Settings } from './settings/settings.js';
import { checkUnlistedData } from './unlisted-data.js';

/** A member that joins a running cluster. */
export interface Joining {
  readonly newcomer: JoinOptions;
  /** True if there is no cluster yet, and this member bootstraps one on its own. */
  readonly founds?: boolean;
  /**
   * Sends the join request. Resolves to undefined if the member was removed.
   * @param known the identity stored in the data directory. If the cluster never knew it, the result has a new ID.
   * @throws FatalError
   */
  requestJoin(known: Identity | undefined): Promise<JoinResult | undefined>;
}

/** The cluster's response to a join request. */
export interface JoinResult {
  readonly clusterId: number;
  readonly memberId: number;
  readonly members: readonly {
    readonly id: number;
    readonly name: string;
    readonly clientAddress: string;
    readonly peerAddress: string;
  }[];
}

/** The state that a member needs in order to start. */
export interface StartupState {
  readonly identity: Identity;
  /** True if `members` is the initial membership of a new cluster. */
  readonly bootstraps: boolean;
  /** The file that lists `members`, unless they come from the cluster. */
  readonly settingsFile?: string;
  readonly members: readonly MemberInfo[];
  readonly store: LevelStore;
  readonly stored: StoredState;
}

interface OpenOptions {
  readonly onFatal: (error: FatalError) => void;
  readonly verified: Promise<VerifiedDatabase>;
}

/** Opens a member that is listed in the settings file. */
export async function openConfigured(
  settings: Settings,
  self: MemberSettings,
  opening: OpenOptions,
  log: Log,
): Promise<StartupState> {
  // Its warning is for `quorate up`: a single member may be about to catch up from other hosts.
  await checkUnlistedData(settings);
  const listed = { clusterId: settings.clusterId, memberId: self.id, memberName: self.name };
  const { store, stored } = await openStore(self.dataDirectory, listed, {
    ...opening,
    hasOthers: settings.members.length > 1,
    log,
  });
  const { identity } = stored;
  const members = settings.members.map(({ id, name, clientAddress, peerAddress }) => ({
    id: id === self.id ? identity.memberId : id,
    name,
    clientAddress,
    peerAddress,
  }));
  const latest = stored.laterMemberships.at(-1);
  const membership = latest ? membershipCodec.decode(latest.data) : stored.machine?.membership;
  const warning = membership && ignoredEdits(settings, membership);
  if (warning) log.warn({}, warning);
  return { identity, bootstraps: identity.memberId === self.id, settingsFile: settings.file, members, store, stored };
}

/**
 * Opens a joining member. Its identity comes from the data directory, or else from the cluster. Returns undefined if
 * the member was removed.
 */
export async function openJoining(
  joining: Joining,
  self: MemberSettings,
  opening: OpenOptions,
): Promise<StartupState | undefined> {
  const { name, dataDirectory } = self;
  const store = new LevelStore(dataDirectory, opening);
  let joinResult: JoinResult | undefined;
  const stored = await store.open(async (found, isEmpty) => {
    if (found && found.memberName !== name)
      throw new FatalError(
        `data directory ${dataDirectory} belongs to member ${found.memberName}, not to ${name}: give this member its own directory`,
        ExitCode.DATA,
      );
    if (found && !isEmpty) return found;
    joinResult = await joining.requestJoin(found);
    const { clusterId, memberId } = present(joinResult ?? found, 'a new member cannot have been removed');
    return { clusterId: clusterId as ClusterId, memberId: memberId as MemberId, memberName: name };
  });
  const known = stored.identity;
  const knowsMembers = stored.machine?.membership.records !== undefined || stored.laterMemberships.length > 0;
  if (!knowsMembers && !joinResult) {
    joinResult = await joining.requestJoin(known);
    if (joinResult?.memberId !== known.memberId) {
      await store.close();
      return undefined;
    }
  }
  const members = (joinResult?.members ?? []).map((member) => ({ ...member, id: member.id as MemberId }));
  return { identity: known, bootstraps: joining.founds === true && !knowsMembers, members, store, stored };
}
