/** Runs each event in a shop of its own. */
import { Serial } from '../../../../src/base/async/serial.js';
import type { Column, Row } from '../../drill.js';
import type { Site } from '../../site.js';
import { type Event, type Events, release } from './events.js';
import { Shop, type ShopProgram } from './shop.js';

export type Subject = Row & ShopProgram;

/** Returns a row's `notApplicable`. */
export const only = (events: Events, applies: (event: Event) => unknown, reason: string) =>
  Object.fromEntries(Object.entries(events).flatMap(([name, event]) => (applies(event) ? [] : [[name, reason]])));

export async function columnsOf(site: Site, events: Events): Promise<Column<Subject>[]> {
  const { token } = await site.addUser('apps', ['config read default/*', 'service register default/*']);
  const starts = new Serial();
  let shops = 0;
  const cell = async (subject: Subject, event: Event) => {
    // Jobs whose names differ only in digits would count as one.
    const shop = new Shop(site, token, subject, `shop-${String.fromCharCode(97 + shops++)}`);
    try {
      await shop.open();
      if (!event.withoutServers) await starts.run(() => shop.addServers());
      for (const port of shop.ports) shop.call(port, '/', 4);
      return [subject, await release(shop, event)] as const;
    } finally {
      await shop.stop();
    }
  };
  return Object.entries(events).map(([name, event]) => ({
    name,
    run: async (rows) => new Map(await Promise.all(rows.map((row) => cell(row, event)))),
  }));
}
