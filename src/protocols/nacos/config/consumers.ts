/** Identifies Nacos clients as consumers, so that releases can select them. */
import { type Consumer, checkConsumer } from '../../../core/model/consumer.js';
import type { HttpCall } from '../../../server/http/http-call.js';
import type { Setup } from '../connection.js';

/** Clients put this before the connection labels that the user has set. */
const userPrefix = 'app_';

/** @throws QuorateError INVALID_FIELD if the labels are too many or too long */
export function consumerOf({ clientIp, appName, labels }: Omit<Setup, 'clientVersion'>, clientId = ''): Consumer {
  const own = new Map(
    [...labels].flatMap(([name, value]) =>
      name.startsWith(userPrefix) ? [[name.slice(userPrefix.length), value]] : [],
    ),
  );
  const consumer = {
    name: own.get('name') || `${appName}@${clientIp}`,
    service: '',
    instance: '',
    zone: own.get('zone') ?? '',
    version: own.get('version') ?? '',
    labels: { ...Object.fromEntries(own), ip: clientIp, app: appName },
    holds: [],
    clientId,
  };
  checkConsumer(consumer);
  return consumer;
}

/** A query and a long poll must get the same identity, or the poll would report a change that no query delivers. */
export function httpClientOf({ caller, metadata }: HttpCall): Omit<Setup, 'clientVersion'> {
  const appName = metadata.get('client-appname')[0]?.toString() || 'unknown';
  return { clientIp: caller.origin.address, appName, labels: new Map() };
}
