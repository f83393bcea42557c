/** Sloppy and invalid requests. Each case uses an application of its own, so one server can take them all. */
import { instance } from '../rest.js';

export interface Request {
  /** `METHOD path` */
  readonly route: string;
  readonly body?: string;
  /** Defaults to `application/json`. An empty string sends no header. */
  readonly contentType?: string;
}

/** Returns the requests for an application, whose name is in upper case. */
export type Case = (app: string) => readonly Request[];

const ownClass = 'com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo';
const amazonClass = 'com.netflix.appinfo.AmazonInfo';

// Eureka keeps overrides by instance id alone, so each application has its own id.
const idOf = (app: string) => `${app.toLowerCase()}-1`;
const json = (app: string, fields: object = {}) => JSON.stringify({ instance: instance(app, idOf(app), fields) });
const post = (app: string, body = json(app)): Request => ({ route: `POST apps/${app}`, body });

function withFields(fields: object): Case {
  return (app) => [post(app, json(app, fields))];
}

function withBody(edit: (body: string) => string): Case {
  return (app) => [post(app, edit(json(app)))];
}

function withContentType(contentType: string): Case {
  return (app) => [{ ...post(app), contentType }];
}

function withXml(elements: string, dataCenter = '<dataCenterInfo><name>MyOwn</name></dataCenterInfo>'): Case {
  return (app) => {
    const required = `<hostName>localhost</hostName><app>${app}</app><ipAddr>127.0.0.1</ipAddr>${dataCenter}`;
    const body = `<?xml version="1.0" encoding="UTF-8"?>\n<instance>\n${required}${elements}\n</instance>`;
    return [{ ...post(app, body), contentType: 'application/xml' }];
  };
}

/** Registers, then sends each `METHOD suffix` to the instance's path. */
function afterRegistering(...requests: readonly string[]): Case {
  return (app) => [
    post(app),
    ...requests.map((request) => ({ route: request.replace(/ |$/, ` apps/${app}/${idOf(app)}`) })),
  ];
}

// Left out: a string or an array as `leaseInfo` or `metadata`. Eureka's parser can run past the end of such a body and
// loop forever.
const values: Readonly<Record<string, readonly unknown[]>> = {
  instanceId: [undefined, null, '', ' ', ' padded ', 17, true],
  hostName: [undefined, null, '', 17, 'my host'],
  ipAddr: [
    undefined,
    '',
    'localhost',
    '::1',
    '[::1]',
    'fe80::1%eth0',
    ' 127.0.0.1 ',
    '127.0.0.1\n',
    '127.0.0.1:8080',
    'http://127.0.0.1',
    'not known',
  ],
  app: [undefined, '', 'OTHER'],
  status: [null, '', 'up', 'Down', ' UP ', 'STARTING', 'OUT_OF_SERVICE', 'RUNNING', 1, true],
  overriddenstatus: ['UNKNOWN', '', 'OUT_OF_SERVICE', 0],
  overriddenStatus: [null, 'odd', false],
  port: [
    undefined,
    null,
    '',
    8080,
    '8080',
    {},
    [],
    { $: '8080', '@enabled': 'true' },
    { $: 8080 },
    { '@enabled': true },
    { $: ' 8080 ' },
    { $: 8080.5 },
    { $: '8080.0' },
    { $: null },
    { $: '' },
    { $: 0 },
    { $: -1 },
    { $: 70_000 },
    { $: 'http' },
    { $: '0x50' },
    { $: 8080, '@enabled': 'True' },
    { $: 8080, '@enabled': 'TRUE' },
    { $: 8080, '@enabled': ' true ' },
    { $: 8080, '@enabled': 1 },
    { $: 8080, '@enabled': '1' },
    { $: 8080, '@enabled': 0 },
    { $: 8080, '@enabled': 'False' },
    { $: 8080, '@enabled': null },
    { $: 8080, '@enabled': '' },
    { $: 8080, enabled: false },
  ],
  securePort: [
    null,
    8443,
    { $: '8443', '@enabled': 'true' },
    { $: 8443 },
    { $: 0, '@enabled': false },
    { $: -1, '@enabled': false },
    { $: '', '@enabled': '' },
    { $: 'None', '@enabled': 'false' },
    { $: 70_000, '@enabled': false },
    { $: -1, '@enabled': true },
  ],
  countryId: [null, '', '2', 0, -1, 1.5, 'US', 2 ** 31],
  dataCenterInfo: [
    undefined,
    null,
    {},
    'MyOwn',
    { name: 'MyOwn' },
    { '@class': ownClass },
    { '@class': ownClass, name: null },
    { '@class': ownClass, name: '' },
    { '@class': ownClass, name: 'myown' },
    { '@class': ownClass, name: 'Netflix' },
    { '@class': ownClass, name: 'dc1' },
    { '@class': '', name: 'MyOwn' },
    { '@class': 'com.netflix.appinfo.MyDataCenterInfo', name: 'MyOwn' },
    { '@class': ownClass, name: 'MyOwn', metadata: {} },
    { '@class': ownClass, name: 'MyOwn', metadata: [] },
    { '@class': ownClass, name: 'MyOwn', metadata: null },
    { '@class': ownClass, name: 'MyOwn', metadata: { 'instance-id': '', 'ami-id': '' } },
    { '@class': ownClass, name: 'Amazon' },
    { '@class': amazonClass, name: 'Amazon' },
    { '@class': amazonClass, name: 'Amazon', metadata: { 'instance-id': 'i-1', 'ami-launch-index': 0 } },
    { '@class': amazonClass, metadata: { 'instance-id': 'i-1' } },
    { '@class': amazonClass, name: 'MyOwn', metadata: { 'instance-id': 'i-1' } },
  ],
  leaseInfo: [
    null,
    {},
    { durationInSecs: '45', renewalIntervalInSecs: '15' },
    { durationInSecs: 0, renewalIntervalInSecs: 0 },
    { durationInSecs: -1, renewalIntervalInSecs: -1 },
    { durationInSecs: 45.5, renewalIntervalInSecs: 0.5 },
    { durationInSecs: null },
    { durationInSecs: '' },
    { durationInSecs: '45s' },
    { durationInSecs: 1_000_000 },
    { durationInSecs: 2 ** 32 },
    { evictionDurationInSecs: 45 },
    { durationInSecs: 45, registrationTimestamp: '0', lastRenewalTimestamp: null, renewalTimestamp: 0 },
  ],
  metadata: [
    null,
    {},
    { '@class': 'java.util.Collections$EmptyMap' },
    { '@class': '', a: 'b' },
    { a: 1, b: true, c: 1.5 },
    { a: null, b: 'c' },
    { a: '' },
    { '': 'a', b: 'c' },
    { 'management.port': 8081 },
    { a: { b: 'c' } },
    { a: ['b', 'c'] },
  ],
  vipAddress: [undefined, null, '', 'a,b', 'a, b', 'shop.example.com:80', 17],
  homePageUrl: [null, '', '/', false],
  appGroupName: ['group'],
  lastDirtyTimestamp: [undefined, null, '', '1000', 0, -1, 1000.5, '1000.5', '2024-01-01T00:00:00Z', 1.7e18],
  lastUpdatedTimestamp: ['', 'now'],
  isCoordinatingDiscoveryServer: [false, 'false', ''],
  actionType: ['ADDED', '', null],
  sid: ['na', 0],
  unknownField: ['text', null, { a: 'b' }, ['a']],
};

const fieldCases = Object.entries(values).flatMap(([field, each]) =>
  each.map((value) => [`${field}: ${JSON.stringify(value) ?? 'missing'}`, withFields({ [field]: value })] as const),
);

const contentTypes = [
  'application/json; charset=UTF-8',
  'application/json;charset=utf8',
  'Application/JSON',
  'text/plain',
  'application/x-www-form-urlencoded',
  '',
];

const xmlElements = [
  '',
  '<port>8080</port>',
  '<port enabled="true"> 8080 </port>',
  '<port enabled="True">8080</port>',
  '<port enabled="false"/>',
  '<securePort>8443</securePort>',
  '<securePort enabled="true">8443</securePort>',
  '<status>up</status>',
  '<status/>',
  '<instanceId/>',
  '<metadata/>',
  '<metadata class="java.util.Collections$EmptyMap"/>',
  '<metadata><a>1</a><b/></metadata>',
  '<metadata><a><![CDATA[<b>]]></a></metadata>',
  '<metadata><a enabled="true">b</a></metadata>',
  '<metadata><a><b>c</b></a></metadata>',
  '<leaseInfo/>',
  '<leaseInfo><durationInSecs>-1</durationInSecs></leaseInfo>',
  '<leaseInfo><evictionDurationInSecs>45</evictionDurationInSecs></leaseInfo>',
  '<unknown><a>b</a></unknown>',
  '<!-- comment -->',
];

const xmlDataCenters = [
  '',
  '<dataCenterInfo/>',
  `<dataCenterInfo class="${ownClass}"><name>MyOwn</name><metadata/></dataCenterInfo>`,
  '<dataCenterInfo><name>Amazon</name><metadata><instance-id>i-1</instance-id></metadata></dataCenterInfo>',
];

const followUps = [
  ['PUT'],
  ['PUT /'],
  ['PUT ?status=up'],
  ['PUT ?status=&lastDirtyTimestamp='],
  ['PUT ?lastDirtyTimestamp=0'],
  ['PUT ?lastDirtyTimestamp=-1'],
  ['PUT ?lastDirtyTimestamp=2000'],
  ['PUT ?lastDirtyTimestamp=null'],
  ['PUT ?lastDirtyTimestamp=1000.5'],
  ['PUT ?status=UP&overriddenstatus=odd'],
  ['DELETE /'],
  ['PUT /status?value=OUT_OF_SERVICE'],
  ['PUT /status/?value=DOWN'],
  ['PUT /status?value=down'],
  ['PUT /status?value=odd'],
  ['PUT /status'],
  ['PUT /status?value=DOWN&lastDirtyTimestamp=1000'],
  ['PUT /status?value=DOWN', 'DELETE /status?value=UP'],
  ['PUT /status?value=DOWN', 'DELETE /status?value=up'],
  ['PUT /status?value=DOWN', 'DELETE /status'],
  ['PUT /status?value=DOWN', 'DELETE /status?value='],
  ['DELETE /status'],
  ['PUT /metadata'],
  ['PUT /metadata?a'],
  ['PUT /metadata?a=1&a=2'],
  ['PUT /metadata?a=b+c%20d&'],
  ['PUT /metadata?=a&b=c'],
];

export const corpus: ReadonlyMap<string, Case> = new Map<string, Case>([
  ...fieldCases,
  ...contentTypes.map((type) => [`content type: ${type || 'missing'}`, withContentType(type)] as const),
  ...xmlElements.map((elements) => [`XML: ${elements || 'required elements only'}`, withXml(elements)] as const),
  ...xmlDataCenters.map((element) => [`XML: ${element || 'no dataCenterInfo'}`, withXml('', element)] as const),
  ...followUps.map((requests) => [`then ${requests.join(', ')}`, afterRegistering(...requests)] as const),
  ['body: byte order mark', withBody((body) => `\uFEFF${body}`)],
  ['body: surrounding whitespace', withBody((body) => `\r\n ${body}\r\n`)],
  ['body: trailing brace', withBody((body) => `${body}}`)],
  ['body: trailing NUL', withBody((body) => `${body}\0`)],
  ['body: last brace missing', withBody((body) => body.slice(0, -1))],
  ['body: trailing comma', withBody((body) => body.replace(/}}$/, ',}}'))],
  ['body: single quotes', withBody((body) => body.replaceAll('"', "'"))],
  ['body: no wrapper', withBody((body) => body.slice('{"instance":'.length, -1))],
  ['body: wrapper named Instance', withBody((body) => body.replace('"instance"', '"Instance"'))],
  ['body: hostname in lower case', withBody((body) => body.replace('hostName', 'hostname'))],
  ['body: empty', withBody(() => '')],
  ['path: trailing slash', (app) => [{ ...post(app), route: `POST apps/${app}/` }]],
  ['path: double slash', (app) => [{ ...post(app), route: `POST /apps/${app}` }]],
  ['path: lower case', (app) => [{ ...post(app), route: `POST apps/${app.toLowerCase()}` }]],
  ['path: lower case in the body only', (app) => [post(app, json(app, { app: app.toLowerCase() }))]],
  ['path: with the instance id', (app) => [{ ...post(app), route: `POST apps/${app}/${idOf(app)}` }]],
  ['path: heartbeat in lower case', (app) => [post(app), { route: `PUT apps/${app.toLowerCase()}/${idOf(app)}` }]],
  ['path: heartbeat with the id in upper case', (app) => [post(app), { route: `PUT apps/${app}/${app}-1` }]],
]);
