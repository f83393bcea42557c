/** The table that shows the canaries' requests beside the control group's, which the CLI and the console share. */

type Summary = { readonly requests: number } & {
  readonly [field in 'failed' | 'refused' | 'hung' | 'p50Ms' | 'p90Ms']?: number | undefined;
};

type Service = { readonly service: string } & {
  readonly [group in 'canaryRequests' | 'controlRequests' | 'requestsBefore']?: Summary | undefined;
};

export interface RequestRow {
  readonly group: string;
  /** One for each of `requestTitles`. A dash stands for a figure that the group does not report. */
  readonly cells: readonly string[];
}

export const requestTitles = ['Requests', 'Succeeded', 'Refused', 'Failed', 'Hung', 'p50', 'p90'] as const;

/** Returns no rows if the service reports no requests. */
export function requestRows({ canaryRequests, controlRequests, requestsBefore }: Service): RequestRow[] {
  const groups = { canaries: canaryRequests, control: controlRequests, before: requestsBefore };
  if (!Object.values(groups).some((summary) => summary?.requests)) return [];
  return Object.entries(groups).flatMap(([group, summary]) => (summary ? { group, cells: cellsOf(summary) } : []));
}

function cellsOf({ requests, failed, refused, hung, p50Ms, p90Ms }: Summary): string[] {
  const succeeded = requests - (refused ?? 0) - (failed ?? 0) - (hung ?? 0);
  const shares = [succeeded, refused, failed, hung].map((count) => shareText(count, requests));
  return [String(requests), ...shares, durationText(p50Ms), durationText(p90Ms)];
}

/** Rounding never turns a few into none, or most into all. */
function shareText(count: number | undefined, total: number): string {
  if (count === undefined || total === 0) return '-';
  const percent = Math.round((1_000 * count) / total) / 10;
  if (percent === 0 && count > 0) return '<0.1%';
  return percent === 100 && count < total ? '>99.9%' : `${percent}%`;
}

export function durationText(ms: number | undefined): string {
  if (ms === undefined) return '-';
  const rounded = Number(ms.toPrecision(2));
  return rounded < 1_000 ? `${Math.round(rounded)} ms` : `${rounded / 1_000} s`;
}
