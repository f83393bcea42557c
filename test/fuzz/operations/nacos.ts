/** Nacos' protocol. Each gRPC case is a connection: the setup and one request. */
import { present } from '../../../src/base/assert.js';
import { NacosClient } from '../../protocols/nacos/client.js';
import { Failure } from '../failure.js';
import { corrupt } from '../mutations.js';
import { type Fields, fieldsOf, toJson, toText } from '../value.js';
import { hangMs } from '../wire/http.js';
import {
  type BodyFormat,
  type Delivery,
  httpOperation,
  type Operation,
  type Outcome,
  type Traits,
} from './operation.js';

const nacosOf = ({ link }: Delivery) => present(link.nacos, 'the member has a Nacos port');

/** A member may close the connection, but must not leave a request unanswered. */
async function converse(delivery: Delivery, setup: Buffer, type: string, body: Buffer): Promise<Outcome> {
  const { token } = delivery;
  const client = new NacosClient(nacosOf(delivery).address, token === undefined ? {} : { accessToken: token });
  let hangs = false;
  const timer = setTimeout(() => {
    hangs = true;
    client.cut();
  }, hangMs);
  client.setUp(setup);
  const response = await client.request(type, body).catch(() => undefined);
  clearTimeout(timer);
  client.cut();
  if (hangs) throw new Failure(`Nacos' protocol: no reply within ${hangMs} ms`);
  return { kind: response?.body.success ? 'accepted' : 'rejected', text: JSON.stringify(response ?? 'closed') };
}

const json = (fields: Fields) => Buffer.from(toJson(fields));
const setup = {
  clientVersion: 'Nacos-Java-Client:v3.0.0',
  tenant: '',
  labels: { source: 'sdk', module: 'config', AppName: 'app-$n', app_name: 'one', app_zone: 'a' },
  abilityTable: { fuzzyWatch: true },
};

export function rpc(type: string, sample: Fields, traits: Traits = {}): Operation {
  return {
    ...traits,
    name: `nacos ${type}`,
    sample,
    send: (input, delivery) => converse(delivery, json(setup), type, corrupt(json(input), delivery.corruption)),
  };
}

const form: BodyFormat = {
  contentType: 'application/x-www-form-urlencoded',
  write: (body) =>
    String(
      new URLSearchParams(
        Object.entries(fieldsOf(body)).map(([name, value]): [string, string] => [name, toText(value)]),
      ),
    ),
};

/** @param route `METHOD path`, with the path below /nacos/ */
export function rest(route: string, sample: Fields = {}, traits: Traits = {}): Operation {
  const operation = httpOperation('nacos', route.replace(' ', ' /nacos/'), sample, { format: form, ...traits });
  return { ...operation, send: (input, delivery) => operation.send(input, { ...delivery, link: nacosOf(delivery) }) };
}

const name = { dataId: 'nacos:$n.json', group: 'G', tenant: 'public' };
const options = { type: 'json', appName: 'app', src_user: 'ann', desc: 'why' };
const publish = rpc('ConfigPublishRequest', { ...name, content: '{"a":1}', casMd5: '', additionMap: options });
const ofDocument = { needs: [publish] };
const listen = { listen: true, configListenContexts: [{ ...name, md5: '' }] };
const beta = rest('POST v1/cs/configs', { body: { ...name, content: '{}' }, headers: { betaIps: '127.0.0.1' } });

export const nacosOperations: readonly Operation[] = [
  {
    name: 'nacos ConnectionSetupRequest',
    sample: setup,
    send: (input, delivery) =>
      converse(delivery, corrupt(json(input), delivery.corruption), 'ConfigBatchListenRequest', json({})),
  },
  publish,
  rpc('ConfigPublishRequest', { ...name, dataId: 'cipher-$n', content: 'secret' }),
  rpc('ConfigQueryRequest', name, ofDocument),
  rpc('ConfigBatchListenRequest', listen, ofDocument),
  rpc('ConfigRemoveRequest', { ...name, tag: '' }, ofDocument),
  ...['Config', 'Naming'].map((kind) =>
    rpc(
      `${kind}FuzzyWatchRequest`,
      {
        groupKeyPattern: 'public>>*>>nacos*',
        watchType: 'WATCH',
        receivedGroupKeys: ['a+G+public'],
        initializing: true,
      },
      ofDocument,
    ),
  ),
  rest('POST v1/auth/login', { body: { username: 'nobody-$n', password: 'password' } }),
  rest('GET v1/console/health/readiness'),
  rest('POST v1/cs/configs', { body: { ...name, content: '{}', ...options }, headers: { casMd5: '0' } }),
  rest('GET v1/cs/configs', { query: name, headers: { 'Client-AppName': 'app' } }, ofDocument),
  rest('GET v1/cs/configs', { query: { ...name, show: 'all' } }, ofDocument),
  rest('GET v1/cs/configs', { query: { ...name, search: 'blur', dataId: '*', pageNo: 1, pageSize: 5 } }, ofDocument),
  rest('DELETE v1/cs/configs', { query: name }, ofDocument),
  beta,
  rest('GET v1/cs/configs', { query: { ...name, beta: true } }, { needs: [beta] }),
  rest('DELETE v1/cs/configs', { query: { ...name, beta: true } }, { needs: [beta] }),
  rest(
    'POST v1/cs/configs/listener',
    { body: { 'Listening-Configs': 'nacos:$n.json\x02G\x02\x02public\x01' }, headers: { 'Long-Pulling-Timeout': 600 } },
    { ...ofDocument, blocks: true },
  ),
  rest('POST v2/cs/config', { body: { dataId: name.dataId, group: 'G', namespaceId: 'public', content: '{}' } }),
  rest('GET v2/cs/config', { query: name }, ofDocument),
  rest('DELETE v2/cs/config', { query: name }, ofDocument),
  rest('GET v3/client/cs/config', { query: { dataId: name.dataId, groupName: 'G' } }, ofDocument),
  rest('GET v1/console/namespaces'),
  rest('GET v2/console/namespace/list'),
  rest('POST v2/console/namespace', { body: { namespaceId: 'ns-$n' } }),
  rest('POST v1/console/namespaces', { body: { customNamespaceId: 'ns-$n' } }),
];
