/**
 * Caches encoded instance lists. Thousands of clients request the same few lists, so each is encoded and compressed
 * once per change.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { promisify } from 'node:util';
import { constants, gzip } from 'node:zlib';
import { Serial } from '../../base/async/serial.js';
import { SharedWork } from '../../base/async/shared-work.js';
import { asBuffer } from '../../base/bytes.js';
import { RecentMap } from '../../base/collections/recent-map.js';
import { ResponseClaim } from '../../base/memory/process-memory.js';
import { omitWithheld } from '../../base/registry/withheld.js';
import { retainableValue } from '../../core/machine/kv/values.js';
import { need } from '../../core/model/grant.js';
import { Permissions } from '../../core/model/permissions.js';
import type { HttpResponse } from '../../server/http/http-call.js';
import { type Directory, isUsable, type Listing } from './directory.js';
import { type Format, json } from './formats.js';
import { instanceInfo } from './instance-info.js';
import type { GroupKind } from './listing-groups.js';
import { empty } from './request.js';
import { countStatuses, hashOf } from './status.js';

export interface ListQuery {
  readonly kind: 'all' | 'delta' | GroupKind;
  /** The application name or VIP address. */
  readonly name: string;
  readonly format: Format;
  readonly acceptsGzip: boolean;
  readonly permissions: Permissions;
  /** True if a peer fetches the registry. It also gets the instances that a traffic split withholds. */
  readonly isForPeer: boolean;
}

interface CacheEntry {
  readonly work: SharedWork<HttpResponse>;
  cached?: { readonly generation: number | string; readonly response: HttpResponse };
}

const maxCachedLists = 64;
const instancesPerTurn = 250;
const compress = promisify(gzip);

export class Lists {
  private readonly cache = new RecentMap<string, CacheEntry>(maxCachedLists);
  private readonly texts = { json: new WeakMap<Listing, Buffer>(), xml: new WeakMap<Listing, Buffer>() };
  private readonly permissionsIds = new WeakMap<Permissions, number>();
  private lastPermissionsId = 0;
  /** Lists are built one at a time, because zlib shares its thread pool with the Raft log's fsyncs. */
  private readonly oneAtATime = new Serial();

  /** @param version returns the current version of the delta */
  constructor(
    private readonly directory: Directory,
    private readonly sid: string | undefined,
    private readonly version: () => number,
  ) {}

  async response(query: ListQuery): Promise<HttpResponse> {
    this.directory.refresh();
    const { kind, name, format, acceptsGzip, permissions, isForPeer } = query;
    const key = `${kind} ${format.contentType} ${acceptsGzip} ${isForPeer} ${this.idOf(permissions)} ${name}`;
    const cache: CacheEntry = this.cache.get(key) ?? {
      work: new SharedWork(() => this.oneAtATime.run(() => this.refresh(cache, query))),
    };
    this.cache.set(key, cache);
    return cache.cached?.generation === this.generationOf(query) ? cache.cached.response : cache.work.result();
  }

  private generationOf({ kind, name }: ListQuery): number | string {
    return kind === 'all' || kind === 'delta' ? this.directory.generation : this.directory.groups.versionOf(kind, name);
  }

  private idOf(permissions: Permissions): number {
    const id = this.permissionsIds.get(permissions) ?? ++this.lastPermissionsId;
    this.permissionsIds.set(permissions, id);
    return id;
  }

  private async refresh(cache: CacheEntry, query: ListQuery): Promise<HttpResponse> {
    // Instances may have changed while this list waited for its turn.
    this.directory.refresh();
    const generation = this.generationOf(query);
    if (cache.cached?.generation === generation) return cache.cached.response;
    const claim = new ResponseClaim();
    const response = await this.make(query, claim).finally(() => claim.release());
    cache.cached = { generation, response };
    return response;
  }

  private async make(query: ListQuery, claim: ResponseClaim): Promise<HttpResponse> {
    const { kind, format, permissions } = query;
    const isDelta = kind === 'delta';
    const listed = isDelta ? this.directory.delta.filter((each) => mayRead(permissions, each)) : this.listed(query);
    const hash = hashOf(isDelta ? this.statusCounts(query) : countStatuses(listed));
    const version = isDelta ? this.version() : 1;
    const applications = await this.write(listed, format, claim);
    if (kind !== 'app')
      return encoded(format.document('applications', format.applications(version, hash, applications)), query);
    const [application] = applications;
    return application === undefined ? empty(404) : encoded(format.document('application', application), query);
  }

  /** A delta has the hash of the full registry. */
  private statusCounts(query: ListQuery) {
    return query.permissions === Permissions.all
      ? this.directory.groups.statusCounts
      : countStatuses(this.listed(query));
  }

  private listed({ kind, name, permissions, isForPeer }: ListQuery): Listing[] {
    const all = kind === 'all' || kind === 'delta' ? this.directory.all : this.directory.group(kind, name);
    const matches = all.filter((listing) => mayRead(permissions, listing));
    if (isForPeer) return matches;
    const isWithheld = (listing: Listing) => this.directory.isWithheld(listing);
    // The full registry must agree with the delta. The directory has already left each service its usable instances.
    if (kind === 'all' || kind === 'delta') return matches.filter((listing) => !isWithheld(listing));
    return [...omitWithheld(matches, isWithheld, isUsable)];
  }

  /** Encodes instances grouped by application, in the same order on every member. */
  private async write(listings: Listing[], format: Format, claim: ResponseClaim): Promise<Buffer[]> {
    const texts = format === json ? this.texts.json : this.texts.xml;
    const apps = new Map<string, Buffer[]>();
    let written = 0;
    let bytes = 0;
    for (const listing of listings.sort((a, b) => (a.key < b.key ? -1 : 1))) {
      let text = texts.get(listing);
      if (text === undefined) {
        // Copy the bytes, because a slice of Node's buffer pool would keep the entire slab in memory.
        text = asBuffer(
          retainableValue(format.instance(instanceInfo(listing, { sid: this.sid, actionType: listing.actionType }))),
        );
        texts.set(listing, text);
        if (++written % instancesPerTurn === 0) await nextTurn();
      }
      bytes += text.length;
      const { app } = listing.details;
      if (!apps.get(app)?.push(text)) apps.set(app, [text]);
    }
    // The applications and the list each copy the texts.
    claim.add(2 * bytes);
    return [...apps].map(([name, instances]) => format.application(name, instances));
  }
}

export function mayRead(permissions: Permissions, { instance }: Pick<Listing, 'instance'>): boolean {
  return permissions.isAdmin || permissions.allows(need.service('read', instance.namespace, instance.service));
}

async function encoded(text: Buffer, { format, acceptsGzip }: ListQuery): Promise<HttpResponse> {
  const headers = { 'content-type': format.contentType, vary: 'accept, accept-encoding' };
  if (!acceptsGzip) return { status: 200, headers, body: text };
  const body = await compress(text, { level: constants.Z_BEST_SPEED });
  return { status: 200, headers: { ...headers, 'content-encoding': 'gzip' }, body };
}
