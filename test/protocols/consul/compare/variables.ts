/** Script variables for values that are too long to write inline. */

/** The maximum size of a value. */
const valueBytes = 512 * 1024;
const operations = 128;

export const longTexts: Readonly<Record<string, string>> = {
  largest: 'x'.repeat(valueBytes),
  larger: 'x'.repeat(valueBytes + 1),
  most: transaction(operations),
  tooMany: transaction(operations + 1),
};

function transaction(count: number): string {
  const set = (_: unknown, i: number) => ({ KV: { Verb: 'set', Key: `txn/many/${i}`, Value: 'eA==' } });
  return JSON.stringify(Array.from({ length: count }, set));
}
