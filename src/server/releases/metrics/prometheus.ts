/** Runs instant queries against Prometheus' HTTP API. */

import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import * as z from 'zod';
import { parseObject } from '../../../base/json/json-object.js';
import { limits } from '../../../base/limits.js';
import { decodeTextFile } from '../../../base/system/text-file.js';
import { DRILL_MESSAGE } from '../../../core/model/era.js';
import { requestOfUrl } from '../../../probes/http-request.js';
import { TargetPolicy } from '../../../probes/target-policy.js';
import { causeOf, extraCaAdvice } from '../../outbound/delivery-error.js';
import type { Environment } from '../../outbound/proxy-settings.js';
import { Transport } from '../../outbound/transport.js';

export interface PrometheusSettings {
  readonly url: string;
  readonly user?: string | undefined;
  /** Holds the user's password, or a bearer token if there is no user. */
  readonly credentialsFile?: string | undefined;
  readonly tenant?: string | undefined;
}

export type Labels = Readonly<Record<string, string>>;

export type QueryResult =
  /** `labels` has those of each value's series. */
  | { readonly kind: 'values'; readonly values: readonly number[]; readonly labels?: readonly Labels[] }
  /** `invalid`: the query can never succeed. Users read `why`, so it has neither the URL nor the credentials. */
  | { readonly kind: 'invalid' | 'failed'; readonly why: string };

export interface MetricSource {
  /**
   * Never rejects.
   * @param atMs the evaluation time; by default Prometheus' current time
   */
  query(query: string, atMs?: number): Promise<QueryResult>;
}

const Value = z
  .tuple([z.number(), z.string()])
  .transform(([, text]) => Number(text.replace(/Inf$/, 'Infinity').trim() || 'NaN'));
const Series = z.object({ metric: z.record(z.string(), z.string()).default({}), value: Value });
const Body = z.discriminatedUnion('status', [
  z.object({ status: z.literal('error'), errorType: z.string().optional(), error: z.string() }),
  z.object({
    status: z.literal('success'),
    warnings: z.array(z.string()).nullish(),
    /** VictoriaMetrics' way to say that a part of its storage did not answer. */
    isPartial: z.boolean().optional(),
    data: z.discriminatedUnion('resultType', [
      z.object({ resultType: z.literal('scalar'), result: Value }),
      z.object({ resultType: z.literal('vector'), result: z.array(Series) }),
      z.object({ resultType: z.enum(['matrix', 'string']) }),
    ]),
  }),
]);

const peer = { name: 'Prometheus server', section: 'releases', caAdvice: extraCaAdvice };

export class Prometheus implements MetricSource {
  constructor(
    private readonly settings: PrometheusSettings,
    private readonly isDrill: () => boolean = () => false,
    private readonly environment: Environment = process.env,
  ) {}

  async query(query: string, atMs?: number): Promise<QueryResult> {
    if (this.isDrill()) return failed(DRILL_MESSAGE);
    const headers = await this.headers().catch(() => undefined);
    if (!headers) return failed("the member cannot read the file with Prometheus' credentials");
    const body = new URLSearchParams({ query, timeout: String(limits.prometheusTimeoutMs / 1_000) });
    // Otherwise VictoriaMetrics evaluates 30 s in the past, where old samples look new. Prometheus ignores it.
    body.set('nocache', '1');
    if (atMs !== undefined) body.set('time', String(atMs / 1_000));
    const url = new URL(this.settings.url);
    url.pathname = url.pathname.replace(/\/?$/, '/api/v1/query');
    const connection = new AbortController();
    const timer = setTimeout(() => connection.abort(), limits.prometheusTimeoutMs);
    try {
      // The transport follows no redirect, which could send the query and the credentials to another server.
      const transport = new Transport(peer, TargetPolicy.unrestricted, ['canary analysis'], connection.signal);
      const request = { ...requestOfUrl(url, headers), method: 'POST', body: body.toString() };
      return await resultOf(await transport.send(request, this.environment));
    } catch (error) {
      if (connection.signal.aborted)
        return failed(`Prometheus did not respond within ${limits.prometheusTimeoutMs / 1_000} s`);
      return failed(`the request to Prometheus failed: ${causeOf(error, peer)}`);
    } finally {
      clearTimeout(timer);
      connection.abort();
    }
  }

  /** Reads the file each time, so that rotating a credential needs no restart. */
  private async headers(): Promise<Record<string, string[]>> {
    const { user, credentialsFile, tenant } = this.settings;
    const headers = {
      'Content-Type': ['application/x-www-form-urlencoded'],
      'User-Agent': ['quorate'],
      ...(tenant && { 'X-Scope-OrgID': [tenant] }),
    };
    if (!credentialsFile) return headers;
    const secret = await readSecret(credentialsFile);
    const authorization = user ? `Basic ${Buffer.from(`${user}:${secret}`).toString('base64')}` : `Bearer ${secret}`;
    return { ...headers, Authorization: [authorization] };
  }
}

async function readSecret(file: string): Promise<string> {
  const { text, problem } = decodeTextFile(await readFile(file));
  if (problem) throw new Error(problem);
  return text.trim();
}

async function resultOf(response: IncomingMessage): Promise<QueryResult> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > limits.prometheusResponseBytes) return failed('the result is too large; aggregate it with max or sum');
    chunks.push(chunk);
  }
  const body = Body.safeParse(parseObject(Buffer.concat(chunks))).data;
  if (body?.status === 'error')
    return { kind: body.errorType === 'bad_data' ? 'invalid' : 'failed', why: oneLine(body.error) };
  if (response.statusCode !== 200) return failed(`Prometheus returned HTTP ${response.statusCode}`);
  if (!body) return failed('the response is not a numeric query result');
  const { data, warnings, isPartial } = body;
  // Prometheus 2 also lists hints about a query's style as warnings.
  const warning = isPartial ? 'the result is partial' : warnings?.find((text) => !text.startsWith('PromQL info'));
  if (warning !== undefined) return failed(`Prometheus warns: ${oneLine(warning)}`);
  if (data.resultType === 'scalar') return { kind: 'values', values: [data.result] };
  if (data.resultType === 'vector')
    return {
      kind: 'values',
      values: data.result.map(({ value }) => value),
      labels: data.result.map(({ metric }) => metric),
    };
  return { kind: 'invalid', why: `the query returns a ${data.resultType}, not an instant vector or a scalar` };
}

/** Copies the text, because a slice would keep the whole response alive. */
function oneLine(text: string): string {
  return Buffer.from(text.slice(0, limits.labelLength))
    .toString()
    .replace(/[\s\p{Cc}]+/gu, ' ');
}

function failed(reason: string): QueryResult {
  return { kind: 'failed', why: reason };
}
