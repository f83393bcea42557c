import { describe, expect, it } from 'vitest';
import type { CallCounts } from '../../../src/base/documents/outcomes.js';
import {
  noCalls,
  normalOf,
  type Outcome,
  referenceOf,
  worseningInBursts,
  worseningOf,
} from '../../../src/server/releases/comparison.js';
import { counts, repeat } from './counts.js';

const usual = counts(6_000, { errors: 60, refused: 180 });
const clean = counts(200, { errors: 2 });

function verdict(outcome: Outcome, span: CallCounts[], reference = usual, isOwnPast = true): string {
  const found = worseningOf(outcome, [span], { counts: reference, isOwnPast });
  if (!found) return 'normal';
  return found.isHarm ? 'harm' : 'suspected';
}

describe('failed requests', () => {
  const failing = (errors: number, calls = 200) => counts(calls, { errors });

  it.each([
    ['a steady rise by 3 points', 'harm', repeat(12, failing(8))],
    ['the same failures in one burst', 'normal', [...repeat(11, clean), failing(74)]],
    ['a burst of any size', 'normal', [...repeat(5, failing(1_000, 100_000)), failing(90_000, 100_000)]],
    ['a burst that two reports share', 'suspected', [failing(30), failing(30)]],
    ['three bursts in a row', 'suspected', repeat(3, failing(20))],
    ['a rise below the margin', 'normal', repeat(30, failing(150, 10_000))],
    ['a rise that needs more requests', 'suspected', repeat(4, failing(5))],
    ['a total failure in its first report', 'harm', [failing(10, 10)]],
    ['a burst that is most of a few requests', 'suspected', [failing(5, 8)]],
    ['a third of the requests for 30 s', 'harm', repeat(3, failing(66))],
    ['a rise that has ended', 'normal', [...repeat(20, failing(40)), ...repeat(20, clean)]],
  ])('%s: %s', (_, expected, span) => expect(verdict('errors', span)).toBe(expected));

  it('needs no reference if all requests fail', () => {
    expect(verdict('errors', repeat(3, failing(2, 2)), noCalls)).toBe('harm');
    expect(verdict('errors', repeat(6, failing(20)), noCalls)).toBe('normal');
  });

  it('is not misled by a scanner that has left', () => {
    const scanned = counts(6_000, { errors: 60, refused: 5_400 });
    expect(verdict('errors', repeat(6, failing(20)), scanned)).toBe('normal');
  });

  it('reports the span with the strongest evidence', () => {
    const spans = [repeat(4, failing(6)), repeat(12, failing(8))];
    expect(worseningOf('errors', spans, { counts: usual, isOwnPast: true })).toMatchObject({
      why: '96 of 2400 requests failed, against 60 of 6000',
      lastedMs: 110_000,
    });
  });
});

describe('refused requests', () => {
  it.each([
    ['a third for 30 s', 'harm', repeat(3, counts(200, { refused: 70 }))],
    ['a scanner in two reports', 'suspected', repeat(2, counts(1_000, { refused: 800 }))],
    ['a tenth', 'normal', repeat(30, counts(200, { refused: 26 }))],
  ])('%s: %s', (_, expected, span) => expect(verdict('refusals', span)).toBe(expected));

  it('ignores a reference that reports no outcomes', () => {
    expect(verdict('refusals', repeat(6, counts(200, { refused: 80 })), { calls: 900, errors: 0 })).toBe('normal');
  });
});

describe('slow requests', () => {
  const taking = (ms: number, count = 200) => counts(200, { took: { [ms]: count } });

  it.each([
    [80, 'normal', 'normal'],
    [160, 'harm', 'normal'],
    [320, 'harm', 'harm'],
  ])('%i instead of 40 ms: %s against its own past, %s against other instances', (ms, own, others) => {
    expect(verdict('slowdown', repeat(6, taking(ms)), usual, true)).toBe(own);
    expect(verdict('slowdown', repeat(6, taking(ms)), usual, false)).toBe(others);
  });

  it('never calls a request under 64 ms slow', () => {
    expect(verdict('slowdown', repeat(6, taking(50)), counts(900, { took: { 3: 900 } }))).toBe('normal');
  });

  it('sees one route get slower behind a slower one', () => {
    const before = counts(6_000, { took: { 150: 1_200, 1500: 600 } });
    expect(verdict('slowdown', repeat(12, counts(200, { took: { 750: 40, 1500: 20 } })), before)).toBe('harm');
  });

  it.each([21, 42])('waits for a slowdown that halves every %i s, and then forgets it', (halfLife) => {
    const course = Array.from({ length: 30 }, (_, at) => taking(500, Math.round(200 * 2 ** ((-10 * at) / halfLife))));
    const verdicts = course.map((_, at) => verdict('slowdown', course.slice(0, at + 1)));
    expect(verdicts).not.toContain('harm');
    expect([verdicts[2], verdicts.at(-1)]).toEqual(['suspected', 'normal']);
  });

  it('needs longer to tell a slowdown from a warm-up if there are few requests', () => {
    const quiet = counts(10, { took: { 500: 3 } });
    expect([8, 24].map((length) => verdict('slowdown', repeat(length, quiet)))).toEqual(['suspected', 'harm']);
  });
});

describe('the reference', () => {
  const stable = { ownPast: counts(100), ownRecent: noCalls, controlPast: counts(200), control: counts(400) };

  it('pools all requests on the stable version', () => {
    expect(referenceOf('slowdown', stable)).toMatchObject({ counts: { calls: 700 }, isOwnPast: true });
    expect(referenceOf('slowdown', { ...stable, ownPast: noCalls })).toMatchObject({ isOwnPast: false });
  });

  it.each([
    ['slowdown', counts(1_000, { took: { 100: 1_000 } })],
    ['slowdown', counts(1_000, { took: { 10: 1_000 } })],
    ['errors', counts(1_000, { errors: 40 })],
  ] as const)('is the own past if the canaries have always differed in %s', (outcome, ownPast) => {
    expect(referenceOf(outcome, { ...stable, ownPast }).counts).toBe(ownPast);
  });

  it('does not take a burst for a lasting difference', () => {
    const burst = { ownPast: counts(6_000, { errors: 150 }), ownRecent: counts(600), controlPast: counts(6_000) };
    expect(referenceOf('errors', { ...stable, ...burst }).counts.calls).toBe(12_400);
  });

  it('leaves out an outage that has ended', () => {
    const outage = counts(1_000, { errors: 400 });
    expect(referenceOf('errors', { ...stable, ownPast: outage, controlPast: outage }).counts).toBe(stable.control);
    expect(normalOf(clean, outage)).toBe(clean);
  });

  it('keeps bursts, and follows a lasting change', () => {
    const [bursty, slower] = [counts(2_000, { errors: 80 }), counts(200, { took: { 500: 100 } })];
    expect(normalOf(clean, bursty)).toBe(bursty);
    expect(normalOf(slower, usual)).toBe(slower);
  });
});

describe('bursts of errors', () => {
  const stable = { ownPast: usual, ownRecent: usual, controlPast: usual, control: usual };
  /** One canary in 60 intervals, beside three peers. Each burst fails 100 requests. */
  function verdictOn(own: number, others: number, { ownPast = usual, peers = 3, times = own } = {}): string {
    const canary = { total: counts(12_000, { errors: 120 + 100 * own }), bursts: { hits: own, of: 60, times } };
    const found = worseningInBursts(canary, { hits: others, of: 60 * peers }, { ...stable, ownPast });
    if (!found) return 'normal';
    return found.isHarm ? 'harm' : 'suspected';
  }

  it.each([
    [2, 0, 'normal'],
    [3, 0, 'suspected'],
    [4, 0, 'harm'],
    [4, 3, 'normal'],
    [5, 15, 'normal'],
    [2, 60, 'normal'],
    [15, 3, 'harm'],
  ])('%d on the canary and %d on its peers: %s', (own, others, expected) => {
    expect(verdictOn(own, others)).toBe(expected);
  });

  it('needs three, however many peers have had none', () => {
    expect([2, 3].map((own) => verdictOn(own, 0, { peers: 500 }))).toEqual(['suspected', 'harm']);
  });

  it('takes a pause that hits many canaries at once as one', () => {
    expect(verdictOn(10, 0, { times: 1 })).toBe('normal');
  });

  it('needs a control group', () => {
    expect(verdictOn(10, 0, { peers: 0 })).toBe('normal');
  });

  it('excuses an instance that had them before the release', () => {
    expect(verdictOn(5, 0, { ownPast: counts(6_000, { errors: 300 }) })).toBe('normal');
  });
});
