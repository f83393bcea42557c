import { type Key, keyBytes } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { formatAddress, withoutBrackets } from '../../../base/settings/address.js';
import { CONFIG_ROOT, parseConfigKey } from '../../../core/model/config-keys.js';
import { need } from '../../../core/model/grant.js';
import { unreserved } from '../../../core/model/permissions.js';
import { keysBelow, readEach, walkKeys } from '../../../server/paging/walk.js';
import type { IndexedService } from '../../../server/registry/indexed-service.js';
import type { ServiceIndex } from '../../../server/registry/service-index.js';
import type { Hit } from '../../../wire/http/overview.js';
import type { Output } from '../../../wire/http/routes.js';
import { configService } from '../../../wire/proto/gen/quorate.js';
import { plainSearchPage } from '../../../wire/proto/plain-search.js';
import { onSearch } from '../config/search.js';
import { bytesJson, freshnessOf, readOf } from './fields.js';
import { visibleServices } from './listed-service.js';
import { json, native, type RouteHandlers } from './router.js';

const maxHits = 20;
/** Longer keys are skipped because they would not fit in a URL. */
const maxKeyLength = 4_096;

export function searchRoutes(index: ServiceIndex) {
  return {
    'GET /search': json((input, call) => {
      call.require(need.status);
      index.read(call, freshnessOf(input), () => {
        const search = new Search(input.q);
        const { readableKeys } = call.permissions;
        const reply = (): void => call.reply(search.result());
        const inKeys = (): void => walkKeys(call, readableKeys.intersection(unreserved), search.inKey, reply);
        const inDocuments = (): void =>
          walkKeys(call, readableKeys.intersection(keysBelow(CONFIG_ROOT)), search.inKey, inKeys);
        for (const { name } of call.replica.members) search.inMember(name);
        readEach(call, visibleServices(index, call.permissions), search.inService, inDocuments);
      });
    }),
    'GET /search/contents': native(
      configService.search,
      onSearch,
      (input) => ({ ...input, text: input.q, pageSize: input.limit, read: readOf(input) }),
      plainSearchPage,
    ),
  } satisfies Partial<RouteHandlers>;
}

class Search {
  /**
   * The best hits of each kind. Shorter names rank higher because they match the query more closely. The instances at
   * exactly the given address come before all others.
   */
  private readonly found: Record<Hit['kind'] | 'exact', { readonly hit: Hit; readonly length: number }[]> = {
    exact: [],
    service: [],
    document: [],
    instance: [],
    member: [],
    key: [],
  };
  private readonly text: string;
  private matches = 0;
  private keys = 0;

  constructor(text: string) {
    this.text = text.toLowerCase();
  }

  inMember(name: string): void {
    this.offer(name, 'member', () => ({ kind: 'member', name }));
  }

  readonly inService = ({ name, instances }: IndexedService): undefined => {
    const path = `${name.namespace}/${name.service}`;
    // If the query matches the service name, do not also match all of its instances by that name.
    const before = this.offer(path, 'service', () => ({ kind: 'service', ...name })) ? '' : `${path}/`;
    for (const { id, address, port } of instances.values()) {
      const host = withoutBrackets(address).toLowerCase();
      const endpoint = formatAddress({ host, port });
      const kind = host === this.text || endpoint === this.text ? 'exact' : 'instance';
      this.offer(`${before}${id} ${endpoint}`, kind, () => ({ kind: 'instance', ...name, id, address, port }));
    }
  };

  readonly inKey = (key: Key): boolean => {
    const document = parseConfigKey(key);
    if (document) this.offer(key.slice(CONFIG_ROOT.length), 'document', () => ({ kind: 'document', ...document }));
    else if (key.length <= maxKeyLength) {
      const name = /[\x80-\xff]/.test(key) ? keyBytes(key).toString() : key;
      this.offer(name, 'key', () => ({ kind: 'key', key: bytesJson(keyBytes(key)) }));
    }
    return ++this.keys < limits.keysSearched;
  };

  /** Trims hits from the kind that has the most, so that one kind cannot crowd out the others. */
  result(): Output<'GET /search'> {
    const { exact, ...others } = this.found;
    const kinds = Object.values(others);
    while (exact.length + kinds.flat().length > maxHits) kinds.reduce((a, b) => (b.length >= a.length ? b : a)).pop();
    return {
      hits: [exact, ...kinds].flat().map(({ hit }) => hit),
      more: this.matches > maxHits || this.keys >= limits.keysSearched,
    };
  }

  private offer(name: string, kind: Hit['kind'] | 'exact', hit: () => Hit): boolean {
    if (!name.toLowerCase().includes(this.text)) return false;
    this.matches++;
    const best = this.found[kind];
    const at = best.findLastIndex(({ length }) => length <= name.length) + 1;
    if (at < maxHits) best.splice(at, 0, { hit: hit(), length: name.length });
    if (best.length > maxHits) best.pop();
    return true;
  }
}
