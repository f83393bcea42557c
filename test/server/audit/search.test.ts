import { afterEach, expect, it, vi } from 'vitest';
import { seededRandom } from '../../../src/base/random.js';
import { entryOf, filterOf } from '../../../src/server/audit/filter.js';
import type { AuditEntry } from '../../../src/wire/proto/gen/quorate.js';
import { chosenSeeds } from '../../support/seeds.js';
import { AuditFixture, everything } from './fixture.js';

afterEach(() => vi.restoreAllMocks());

it.each([{ who: 'eve' }, { what: 'rare' }, { what: 'ra*' }, { tokenName: 'ci' }, { refused: true }])(
  'a search for %j parses only the lines that may match',
  async (filter) => {
    const fixture = new AuditFixture();
    const { audit } = fixture;
    audit.record(audit.actor({ user: 'eve', via: 'token', token: 'ci' }), { action: 'key put', name: 'rare' }, 'BUG');
    const usual = audit.actor({ user: 'ann', via: 'password' });
    for (let n = 0; n < 2_000; n++) audit.record(usual, { action: 'key put', name: `usual/${n}` }, 'ok', n + 1);
    const parse = vi.spyOn(JSON, 'parse');
    expect(await fixture.entries(filter)).toMatchObject([{ user: 'eve' }]);
    expect(parse).toHaveBeenCalledOnce();
  },
);

it.each(chosenSeeds([1, 2]))(
  'the pages of a search have the entries that parsing every line finds: seed %i',
  async (seed) => {
    const random = seededRandom(seed);
    const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)] as T;
    const fixture = new AuditFixture();
    const { audit } = fixture;
    const users = ['ann', 'joann', 'a"b\\c', 'zoë'];
    const names = ['a', 'a/b', 'ab', 'a/*', '*', 'a c', 'a%20b', '%C3%A9', 'é', 'q"r', 'q\\r', 'b'];
    const filler = audit.actor({ user: 'filler', via: 'password' });
    for (let n = 0; n < 100; n++) {
      const actor = audit.actor({
        user: pick([...users, undefined]),
        via: 'token',
        token: pick([...users, undefined]),
      });
      const action = { action: pick(['key put', 'login']), name: pick([...names, undefined]), detail: pick(names) };
      audit.record(actor, action, pick(['ok', 'unknown', 'BUG'] as const), n);
      // Some chunks have nothing else.
      if (n % 40 === 0) for (let at = 0; at < 150; at++) audit.record(filler, { action: 'x'.repeat(2_000) }, 'ok');
    }
    await fixture.entries({ limit: 1 });
    const all = fixture.text.split('\n').flatMap((line) => entryOf(line) ?? []);
    for (let search = 0; search < 30; search++) {
      const request = {
        ...everything,
        who: pick(['', pick([...users, 'token'])]),
        what: pick(['', pick([...names, 'a*', 'q"*'])]),
        tokenName: pick(['', '', pick(users)]),
        refused: random() < 0.3,
        sinceMs: pick([0, pick(all).atMs]),
        limit: pick([20, 0]),
      };
      const found: AuditEntry[] = [];
      let pageToken = '';
      do {
        const page = await audit.list({ ...request, pageToken }, 200_000);
        found.push(...page.entries);
        pageToken = page.nextPageToken;
      } while (pageToken !== '');
      expect(found.reverse(), JSON.stringify(request)).toEqual(all.filter(filterOf(request)));
    }
  },
);
