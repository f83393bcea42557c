/** The shop's faults. Spoiler warning: stop reading if you want to find them in the console. */
import type { Instance } from 'quorate';
import { until } from 'quorate/testing';
import { databaseText, json } from './documents.js';
import type { Shop } from './shop.js';

interface Fault {
  /** The symptom that the shop's staff have noticed. */
  readonly complaint: string;
  readonly mended: string;
  cause(shop: Shop): Promise<unknown>;
  isPresent(shop: Shop): boolean;
}

const fails = ({ status, health }: Instance) => status === 'UP' && health === 'FAILING';

export const faults: readonly Fault[] = [
  {
    complaint: 'Checkout has lost a third of its instances, although nothing was deployed.',
    mended: 'all instances of prod/checkout can reach their database',
    cause: ({ quorate }) =>
      quorate.config.put('prod/checkout/database.json', databaseText({ hostOfB: 'db-b.shop.exmaple', pool: 40 }), {
        ...json,
        author: 'ben',
        comment: 'give zone b its own database',
      }),
    isPresent: (shop) => !shop.isHealthy('checkout'),
  },
  {
    complaint: 'One payments host gets no traffic, although its maintenance is over.',
    mended: 'all instances of prod/payments get traffic',
    cause: ({ quorate }) =>
      quorate.registry.setStatus({ namespace: 'prod', service: 'payments', id: 'p-2' }, 'DOWN', {
        operator: 'cleo',
        reason: 'kernel update, back in ten minutes',
      }),
    isPresent: (shop) => !shop.isHealthy('payments'),
  },
  {
    complaint: 'A decommissioned images host is still reported as failing.',
    mended: 'the decommissioned host of prod/images is no longer reported as failing',
    cause: (shop) => shop.registerDecommissioned('images', 'i-old'),
    isPresent: (shop) => shop.instances('images').some(fails),
  },
];

/** Injects all faults and resolves when their symptoms are visible. */
export async function breakShop(shop: Shop): Promise<void> {
  await Promise.all(faults.map((fault) => fault.cause(shop)));
  await until('the faults are visible', () => faults.every((fault) => fault.isPresent(shop)));
  await until('both instances of checkout in zone b fail', () => shop.instances('checkout').filter(fails).length === 2);
}
