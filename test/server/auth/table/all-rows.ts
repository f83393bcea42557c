import { apolloRows } from './apollo-rows.js';
import { consulRows } from './consul-rows.js';
import { etcdRows } from './etcd-rows.js';
import { eurekaRows } from './eureka-rows.js';
import { httpRows } from './http-rows.js';
import { nacosRows } from './nacos-rows.js';
import { nativeRows } from './native-rows.js';
import { xdsRows } from './xds-rows.js';

export const allRows = [nativeRows, httpRows, etcdRows, consulRows, eurekaRows, nacosRows, apolloRows, xdsRows].flat();
