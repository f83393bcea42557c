import { instance } from '../../../protocols/eureka/rest.js';
import { type HttpOptions, http, type Needs, type Row } from './row.js';

/** @param route `METHOD path`, optionally followed by a space and the query */
function eureka(route: string, needs: Needs, options: HttpOptions = {}): Row {
  const [method, path = '', query = ''] = route.split(' ');
  const url = `/eureka/${path.replace(/\{\w+\}/g, 'shop')}${query}`;
  return http(`${method} /eureka/${path}`, needs, { url, ...options });
}

const finds = ['service read default/shop'];
const registers = ['service register default/shop'];
const manages = ['service manage default/shop'];
const cancel = { action: 'Cancel', appName: 'SHOP', id: 'shop' };

export const eurekaRows: readonly Row[] = [
  ...['apps', 'vips/{address}', 'svips/{address}', 'instances/{id}'].map((path) =>
    eureka(`GET ${path}`, finds, { lists: true }),
  ),
  eureka('GET apps/{app}', finds),
  eureka('GET apps/{app}', finds, { variant: 'delta', url: '/eureka/apps/delta', lists: true }),
  eureka('GET apps/{app}/{id}', finds),
  eureka('POST apps/{app}', registers, { body: JSON.stringify({ instance: instance('SHOP', 'second') }) }),
  eureka('PUT apps/{app}/{id}', registers),
  eureka('DELETE apps/{app}/{id}', registers),
  eureka('PUT apps/{app}/{id}/metadata ?a=b', registers),
  eureka('PUT apps/{app}/{id}/status ?value=DOWN', manages),
  eureka('DELETE apps/{app}/{id}/status', manages),
  eureka('POST peerreplication/batch', ['service manage default/*'], {
    body: JSON.stringify({ replicationList: [cancel] }),
  }),
];
