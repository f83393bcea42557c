/**
 * Builds JSON and XML responses from parts, so that an instance is encoded once for many lists. The parts are buffers,
 * because as strings a large registry's list would use more V8 heap than the instances themselves.
 */
import type { InstanceInfo } from './instance-info.js';
import { writeXml } from './xml.js';

export interface Format {
  readonly contentType: string;
  instance(info: InstanceInfo): Buffer;
  application(name: string, instances: readonly Buffer[]): Buffer;
  applications(version: number, hash: string, applications: readonly Buffer[]): Buffer;
  /** Wraps an encoded part into a complete response body. */
  document(root: 'instance' | 'application' | 'applications', part: Buffer): Buffer;
}

const comma = Buffer.from(',');

function enclose(head: string, parts: readonly Buffer[], tail: string, separator?: Buffer): Buffer {
  const pieces: Buffer[] = [Buffer.from(head)];
  for (const part of parts) {
    if (separator && pieces.length > 1) pieces.push(separator);
    pieces.push(part);
  }
  pieces.push(Buffer.from(tail));
  return Buffer.concat(pieces);
}

export const json: Format = {
  contentType: 'application/json',
  instance: (info) => Buffer.from(JSON.stringify(info)),
  application: (name, instances) => enclose(`{"name":${JSON.stringify(name)},"instance":[`, instances, ']}', comma),
  applications: (version, hash, applications) =>
    enclose(`{"versions__delta":"${version}","apps__hashcode":"${hash}","application":[`, applications, ']}', comma),
  document: (root, part) => enclose(`{"${root}":`, [part], '}'),
};

export const xml: Format = {
  contentType: 'application/xml',
  instance: (info) => Buffer.from(writeXml('instance', info)),
  application: (name, instances) => enclose(`<application>${writeXml('name', name)}`, instances, '</application>'),
  applications: (version, hash, applications) =>
    enclose(
      `<applications><versions__delta>${version}</versions__delta><apps__hashcode>${hash}</apps__hashcode>`,
      applications,
      '</applications>',
    ),
  document: (_root, part) => part,
};
