/** The cluster as one caller sees it, including `DirectoryService`, which the client library does not offer. */
import { memoized } from '../../base/async/concurrently.js';
import { QuorateError } from '../../base/errors.js';
import type { Procedure } from '../../client/connection/client-call.js';
import type { Caller, QuorateClient, RoleInfo, UserInfo } from '../../client/index.js';
import type { RequiredPermission } from '../../core/model/grant.js';
import { grantText } from '../../core/model/grant-text.js';
import type { AppliedCommit, OwnedResource, ResourceRef } from '../../core/model/ownership.js';
import type { Permissions } from '../../core/model/permissions.js';
import { permissionsOf } from '../../terminal/auth/permissions.js';
import { serviceName } from '../../terminal/parse.js';
import type { Session } from '../../terminal/session.js';
import type * as wire from '../../wire/proto/gen/quorate.js';
import { directoryService, registryService, releaseService } from '../../wire/proto/gen/quorate.js';

export interface DirectoryState {
  /** The cluster's revision when this was read. */
  readonly revision: number;
  readonly commit: AppliedCommit | undefined;
  /** An apply has kept or overwritten the edits that others have made up to this revision. */
  readonly settledRevision: number;
  /** True if an apply holds the lock. */
  readonly locked: boolean;
  /** The owned resources of all directories. */
  readonly resources: readonly OwnedResource[];
  /** The number of this directory's resources that the caller may not read. */
  readonly hidden: number;
}

export class Cluster {
  readonly client: QuorateClient;
  readonly permissions: Permissions;
  private roleList: Promise<readonly RoleInfo[]> | undefined;
  private userList: Promise<readonly UserInfo[]> | undefined;

  private constructor(
    readonly session: Session,
    readonly caller: Caller,
  ) {
    this.client = session.client;
    this.permissions = permissionsOf(caller);
  }

  static async of(session: Session): Promise<Cluster> {
    return new Cluster(session, await session.client.auth.whoAmI());
  }

  /**
   * Call before relying on a list. The cluster omits what the caller may not read, which would look like absence.
   * @throws QuorateError PERMISSION_DENIED, LOGIN_REQUIRED
   */
  require(permission: RequiredPermission): void {
    if (this.permissions.allows(permission)) return;
    const { user, token } = this.caller;
    if (token && permissionsOf({ ...this.caller, token: undefined }).allows(permission)) {
      const grant = grantText(permission);
      const flag = grant.startsWith('config secrets ') ? '--secrets' : `--grant '${grant}'`;
      throw new QuorateError(
        'PERMISSION_DENIED',
        `token ${token.name} lacks the permission "${grant}", which its user ${user} has: create a token with ${flag}`,
        { token: token.name },
      );
    }
    const reason = user === undefined ? 'LOGIN_REQUIRED' : 'PERMISSION_DENIED';
    const who = user ?? 'an anonymous caller';
    throw new QuorateError(reason, `${who} lacks the permission "${grantText(permission)}"`);
  }

  /** Like the caller's permissions, the roles, users and services are read once. Each plan has its own Cluster. */
  roles(): Promise<readonly RoleInfo[]> {
    this.roleList ??= this.client.auth.roles();
    return this.roleList;
  }

  users(): Promise<readonly UserInfo[]> {
    this.userList ??= this.client.auth.users();
    return this.userList;
  }

  readonly service = memoized((name: string) => {
    const { namespace, service } = serviceName(name);
    return this.client.registry.getService(namespace, service);
  });

  async directory(name: string): Promise<DirectoryState> {
    const pages = await this.pages((pageToken) => this.call(directoryService.get, { name, pageToken }));
    return {
      revision: pages[0]?.header?.revision ?? 0,
      commit: pages[0]?.commit ?? undefined,
      settledRevision: pages[0]?.settledRevision ?? 0,
      locked: pages[0]?.locked === true,
      resources: pages.flatMap(({ resources }) => resources),
      hidden: pages.reduce((sum, { hidden }) => sum + hidden, 0),
    };
  }

  async configured(): Promise<ResourceRef[]> {
    const pages = await this.pages((pageToken) => this.call(directoryService.listConfigured, { pageToken }));
    return pages.flatMap(({ resources }) => resources);
  }

  lock(request: wire.LockDirectoryRequestIn): Promise<wire.LockDirectoryResponse> {
    return this.call(directoryService.lock, request, { writes: true });
  }

  async unlock(request: wire.UnlockDirectoryRequestIn): Promise<void> {
    await this.call(directoryService.unlock, request, { writes: true });
  }

  async update(request: wire.UpdateDirectoryRequestIn): Promise<void> {
    await this.call(directoryService.update, request, { writes: true });
  }

  async dryRun(request: wire.DirectoryDryRunRequestIn): Promise<void> {
    await this.call(directoryService.dryRun, request);
  }

  async tryChecks(settings: wire.ServiceSettingsIn): Promise<void> {
    await this.session.connection.unary({ method: registryService.tryChecks, convert: () => {} }, { settings });
  }

  /** Returns the readers that a release would reach unwatched. */
  async unwatched(release: wire.BeginReleaseRequestIn): Promise<wire.UnwatchedReaders[]> {
    return (await this.call(releaseService.preview, { release, skipChecks: true })).unwatched;
  }

  private async pages<Page extends { nextPageToken: string }>(read: (token: string) => Promise<Page>): Promise<Page[]> {
    const pages = [await read('')];
    for (let token = pages[0]?.nextPageToken; token; token = pages.at(-1)?.nextPageToken) pages.push(await read(token));
    return pages;
  }

  /** Every method is idempotent, so the connection may retry it like a read. */
  private call<Req extends object, Res extends wire.UpdateDirectoryResponse>(
    method: Procedure<Req, Res, Res>['method'],
    request: Req,
    { writes }: { readonly writes?: true } = {},
  ): Promise<Res> {
    return this.session.connection.unary({ method, writes, convert: (response: Res) => response }, request);
  }
}
