import path from 'node:path';
import type { InstanceInfo } from '../../../../src/protocols/eureka/instance-info.js';
import type { Rest } from '../rest.js';
import type { Case } from './corpus.js';

/** A real Eureka's outcomes by case, written by sloppy.verify.ts. */
export const recordingFile = path.join(import.meta.dirname, 'eureka.jsonl');

export interface Outcome {
  readonly statuses: readonly number[];
  /** The fields in which the listed instance differs from a well-formed registration, or null if none is listed. */
  readonly listed: Readonly<Record<string, unknown>> | null;
}

const wellFormed: Readonly<Record<string, unknown>> = {
  instanceId: 'app-1',
  hostName: 'localhost',
  ipAddr: '127.0.0.1',
  status: 'UP',
  port: '8080 true',
  securePort: '7002 false',
  countryId: 1,
  dataCenter: 'MyOwn',
  lease: '30 90',
  metadata: {},
  vipAddress: 'app',
};

export async function outcomeOf(rest: Rest, app: string, requests: Case): Promise<Outcome> {
  const statuses: number[] = [];
  for (const { route, body, contentType = 'application/json' } of requests(app)) {
    const [method, target] = route.split(' ');
    const headers = { accept: 'application/json', ...(contentType && { 'content-type': contentType }) };
    // For a string, fetch would add a content type.
    const response = await fetch(rest.url + target, {
      method,
      headers,
      body: body && Buffer.from(body),
      signal: AbortSignal.timeout(30_000),
    });
    await response.arrayBuffer();
    statuses.push(response.status);
  }
  const { status, text } = await rest.request(`GET apps/${app}`);
  if (status === 404) return { statuses, listed: null };
  if (status !== 200) return { statuses, listed: { unreadable: status } };
  const info: InstanceInfo | undefined = JSON.parse(text.replaceAll(app.toLowerCase(), 'app')).application.instance[0];
  return { statuses, listed: info ? unusualFields(info) : null };
}

function unusualFields(info: InstanceInfo): Record<string, unknown> {
  const { '@class': _, ...metadata } = info.metadata ?? {};
  const fields = {
    // Eureka leaves out an id that was not sent, and its clients then use the host name.
    instanceId: info.instanceId || info.dataCenterInfo.metadata?.['instance-id'] || info.hostName,
    hostName: info.hostName,
    ipAddr: info.ipAddr,
    status: info.status,
    port: `${info.port.$} ${info.port['@enabled']}`,
    securePort: `${info.securePort.$} ${info.securePort['@enabled']}`,
    countryId: info.countryId,
    dataCenter: info.dataCenterInfo.name,
    lease: `${info.leaseInfo.renewalIntervalInSecs} ${info.leaseInfo.durationInSecs}`,
    metadata,
    vipAddress: info.vipAddress || null,
    homePageUrl: info.homePageUrl || undefined,
    appGroupName: info.appGroupName,
  };
  return Object.fromEntries(
    Object.entries(fields).filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(wellFormed[name])),
  );
}
