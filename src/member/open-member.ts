/** Opens a member's data directory and determines its identity from the settings, the directory or the cluster. */

import { present } from '../base/assert.js';
import { ExitCode, FatalError } from '../base/errors.js';
import type { ClusterId, MemberId } from '../base/ids.js';
import type { Log } from '../base/log.js';
import type { MemberInfo } from '../replica/types.js';
import { LevelStore } from '../storage/leveldb.js';
import type { Verified } from '../storage/leveldb-files/open-files.js';
import { openStore } from '../storage/member-store.js';
import type { Identity, StoredState } from '../storage/store.js';
import type { JoinOptions } from './settings/join.js';
import type { MemberSettings, Settings } from './settings/settings.js';

/** A member that joins a running cluster. */
export interface Joining {
  readonly newcomer: JoinOptions;
  /** True if there is no cluster yet, and this member bootstraps one on its own. */
  readonly founds?: boolean;
  /**
   * Sends the join request. Resolves to undefined if the member was removed.
   * @param known the member ID stored in the data directory
   * @throws FatalError
   */
  requestJoin(known: MemberId | undefined): Promise<JoinResult | undefined>;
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
  readonly members: readonly MemberInfo[];
  readonly store: LevelStore;
  readonly stored: StoredState;
}

interface OpenOptions {
  readonly onFatal: (error: FatalError) => void;
  readonly verified: Promise<Verified>;
}

/** Opens a member that is listed in the settings file. */
export async function openConfigured(
  settings: Settings,
  self: MemberSettings,
  opening: OpenOptions,
  log: Log,
): Promise<StartupState> {
  const identity = { clusterId: settings.clusterId, memberId: self.id, memberName: self.name };
  const { store, stored } = await openStore(self.dataDirectory, identity, {
    ...opening,
    hasOthers: settings.members.length > 1,
    log,
  });
  const members = settings.members.map(({ id, name, clientAddress, peerAddress }) => ({
    id,
    name,
    clientAddress,
    peerAddress,
  }));
  return { identity, bootstraps: true, members, store, stored };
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
  let identity: Identity | undefined;
  let joinResult: JoinResult | undefined;
  const stored = await store.open(async (found) => {
    if (found && found.memberName !== name)
      throw new FatalError(
        `data directory ${dataDirectory} belongs to member ${found.memberName}, not to ${name}: give this member its own directory`,
        ExitCode.DATA,
      );
    identity = found;
    if (identity) return identity;
    joinResult = present(await joining.requestJoin(undefined), 'a new member cannot have been removed');
    const { clusterId, memberId } = joinResult;
    identity = { clusterId: clusterId as ClusterId, memberId: memberId as MemberId, memberName: name };
    return identity;
  });
  const known = present(identity, 'an open store has an identity');
  const knowsMembers = stored.machine?.membership.records !== undefined || stored.laterMemberships.length > 0;
  if (!knowsMembers && !joinResult) {
    joinResult = await joining.requestJoin(known.memberId);
    if (!joinResult) {
      await store.close();
      return undefined;
    }
  }
  const members = (joinResult?.members ?? []).map((member) => ({ ...member, id: member.id as MemberId }));
  return { identity: known, bootstraps: joining.founds === true && !knowsMembers, members, store, stored };
}
