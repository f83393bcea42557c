import { type Fields, isFields, isList, toText, type Value } from '../value.js';
import { httpOperation, type Operation } from './operation.js';

const call = httpOperation.bind(undefined, 'eureka');

export const eurekaInstance: Fields = {
  instanceId: 'eureka-$n',
  app: 'APP-$n',
  appGroupName: 'SHOP',
  hostName: 'host.invalid',
  ipAddr: '127.0.0.1',
  status: 'UP',
  overriddenStatus: 'UNKNOWN',
  port: { $: 8080, '@enabled': 'true' },
  securePort: { $: 8443, '@enabled': 'false' },
  countryId: 1,
  dataCenterInfo: {
    '@class': 'com.netflix.appinfo.AmazonInfo',
    name: 'Amazon',
    metadata: { 'availability-zone': 'a' },
  },
  leaseInfo: { renewalIntervalInSecs: 30, durationInSecs: 90 },
  metadata: { zone: 'a', version: '1', weight: '5', 'management.port': '8081' },
  homePageUrl: 'http://$mock/',
  vipAddress: 'app-$n',
  secureVipAddress: 'app-$n',
  lastDirtyTimestamp: 1_700_000_000_000,
  sid: 'na',
};

/** Names are written as they are, so an odd one makes the document malformed. */
function elementsOf(tree: Value): string {
  if (!isFields(tree)) return toText(tree).replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  const elements = Object.entries(tree).map(([name, value]) => {
    if (name.startsWith('@')) return '';
    if (name === '$') return elementsOf(value);
    return (isList(value) ? value : [value]).map(
      (each) => `<${name}${attributesOf(each)}>${elementsOf(each)}</${name}>`,
    );
  });
  return elements.flat().join('');
}

function attributesOf(tree: Value): string {
  const attributes = Object.entries(isFields(tree) ? tree : {}).filter(([name]) => name.startsWith('@'));
  return attributes.map(([name, value]) => ` ${name.slice(1)}="${elementsOf(value)}"`).join('');
}

const registration = { app: 'APP-$n', body: { instance: eurekaInstance } };
const register = call('POST /eureka/apps/{app}', registration);
const named = { app: 'APP-$n', id: 'eureka-$n' };
const ofInstance = { needs: [register] };
const task = { appName: 'APP-$n', id: 'eureka-$n', lastDirtyTimestamp: 1_700_000_000_000 };
const batch = (...replicationList: Fields[]) => ({ body: { replicationList } });

export const eurekaOperations: readonly Operation[] = [
  register,
  call('POST /eureka/v2/apps/{app}', registration, { format: { contentType: 'application/xml', write: elementsOf } }),
  call(
    'PUT /eureka/apps/{app}/{id}',
    {
      ...named,
      query: { status: 'UP', lastDirtyTimestamp: task.lastDirtyTimestamp, overriddenstatus: 'UNKNOWN' },
      headers: { 'x-netflix-discovery-replication': 'true' },
    },
    ofInstance,
  ),
  call('PUT /eureka/apps/{app}/{id}/status', { ...named, query: { value: 'OUT_OF_SERVICE' } }, ofInstance),
  call('DELETE /eureka/apps/{app}/{id}/status', { ...named, query: { value: 'UP' } }, ofInstance),
  call('PUT /eureka/apps/{app}/{id}/metadata', { ...named, query: { color: 'blue', weight: 3 } }, ofInstance),
  call('DELETE /eureka/apps/{app}/{id}', named, ofInstance),
  call('GET /eureka/apps/{app}/{id}', { ...named, headers: { accept: 'application/json' } }, ofInstance),
  call('GET /eureka/instances/{id}', { id: 'eureka-$n' }, ofInstance),
  call('GET /eureka/vips/{address}', { address: 'app-$n' }, ofInstance),
  call('POST /eureka/peerreplication/batch', batch({ ...task, action: 'Register', instanceInfo: eurekaInstance })),
  call(
    'POST /eureka/peerreplication/batch',
    batch(
      { ...task, action: 'Heartbeat', status: 'UP', overriddenStatus: 'UNKNOWN' },
      { ...task, action: 'StatusUpdate', status: 'DOWN' },
      { ...task, action: 'DeleteStatusOverride' },
      { ...task, action: 'Cancel' },
    ),
    ofInstance,
  ),
];
