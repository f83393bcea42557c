/** Answers in JSON and XML, put together from parts so that an instance is written once for many lists. */
import type { InstanceInfo } from './instance-info.js';
import { writeXml } from './xml.js';

export interface Format {
  readonly contentType: string;
  instance(info: InstanceInfo): string;
  application(name: string, instances: readonly string[]): string;
  applications(version: number, hash: string, applications: readonly string[]): string;
  /** Makes a body of one of these. */
  document(root: 'instance' | 'application' | 'applications', part: string): string;
}

export const json: Format = {
  contentType: 'application/json',
  instance: (info) => JSON.stringify(info),
  application: (name, instances) => `{"name":${JSON.stringify(name)},"instance":[${instances.join()}]}`,
  applications: (version, hash, applications) =>
    `{"versions__delta":"${version}","apps__hashcode":"${hash}","application":[${applications.join()}]}`,
  document: (root, part) => `{"${root}":${part}}`,
};

export const xml: Format = {
  contentType: 'application/xml',
  instance: (info) => writeXml('instance', info),
  application: (name, instances) => `<application>${writeXml('name', name)}${instances.join('')}</application>`,
  applications: (version, hash, applications) =>
    `<applications><versions__delta>${version}</versions__delta><apps__hashcode>${hash}</apps__hashcode>${applications.join('')}</applications>`,
  document: (_root, part) => part,
};
