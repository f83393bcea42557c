/** Node's SDK polls over HTTP, at the interval that the member specifies. */
import nacos from 'nacos';
import { consume, roundRobin, settings } from './consume.js';

const { members, namespace, user: username, password } = settings;
const serverList = members.flatMap((member) => member.nacos ?? []);
const naming = new nacos.NacosNamingClient({ serverList, namespace, username, password, logger: console });
await naming.ready();

consume((service) =>
  roundRobin(async () => (await naming.selectInstances(service)).map(({ ip, port }) => `${ip}:${port}`)),
);
