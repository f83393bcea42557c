/** What is wrong with the shop. Who wants to find it in the console should not read on. */
import type { Instance } from 'quorate';
import { until } from '../../test/support/until.js';
import { databaseText, json } from './documents.js';
import type { Shop } from './shop.js';

interface Fault {
  /** What the people of the shop have noticed. */
  readonly complaint: string;
  readonly mended: string;
  cause(shop: Shop): Promise<unknown>;
  isThere(shop: Shop): boolean;
}

const fails = ({ status, health }: Instance) => status === 'UP' && health === 'FAILING';

export const faults: readonly Fault[] = [
  {
    complaint: 'Checkout has lost a third of its instances, and nobody has deployed anything.',
    mended: 'all instances of prod/checkout reach their database',
    cause: ({ quorate }) =>
      quorate.config.put('prod/checkout/database.json', databaseText({ hostOfB: 'db-b.shop.exmaple', pool: 40 }), {
        ...json,
        author: 'ben',
        comment: 'a database of its own for zone b',
      }),
    isThere: (shop) => !shop.isWhole('checkout'),
  },
  {
    complaint: 'One machine of payments is idle, though its maintenance is over.',
    mended: 'all instances of prod/payments get calls',
    cause: ({ quorate }) =>
      quorate.registry.setStatus({ namespace: 'prod', service: 'payments', id: 'p-2' }, 'DOWN', {
        operator: 'cleo',
        reason: 'kernel update, back in ten minutes',
      }),
    isThere: (shop) => !shop.isWhole('payments'),
  },
  {
    complaint: 'A machine of images was scrapped, and still raises the alarm.',
    mended: 'nobody waits for the scrapped machine of prod/images any more',
    cause: (shop) => shop.registerScrapped('images', 'i-old'),
    isThere: (shop) => shop.instances('images').some(fails),
  },
];

/** Resolves when every fault shows. */
export async function breakShop(shop: Shop): Promise<void> {
  await Promise.all(faults.map((fault) => fault.cause(shop)));
  await until('the faults show', () => faults.every((fault) => fault.isThere(shop)));
  await until('both instances of checkout in zone b fail', () => shop.instances('checkout').filter(fails).length === 2);
}
