import { expect, it } from 'vitest';
import { readRegistration } from '../../../src/protocols/eureka/registration.js';
import { register } from '../../support/registered.js';
import { ref, startMember } from './member.js';
import { instance } from './rest.js';

const { details } = readRegistration(instance('WEB', 'a'));
const withDetails = (changes: object) => ({ source: 'client', details: { ...details, ...changes } });

it.each<[string, unknown]>([
  ['a number', 5],
  ['null', null],
  ['details of the wrong type', { source: 'client', details: 'x' }],
  ['no port', withDetails({ port: null })],
  ['an application that is a list', withDetails({ app: ['x'] })],
  ['a number that Java cannot read', withDetails({ countryId: 2 ** 40 })],
  ['a field that would replace another', withDetails({ verbatim: { app: 5 } })],
])('lists an instance whose Eureka record is %s like a native one, and can remove it', async (_what, eureka) => {
  const { replica, rest } = await startMember();
  register(replica, ref('web', 'a'), { eureka });
  await rest.must('POST apps/WEB', { instance: instance('WEB', 'b') });
  expect(await rest.listed()).toEqual(['WEB/a UP', 'WEB/b UP']);
  expect(await rest.instance('apps/WEB/a')).toMatchObject({ app: 'WEB', hostName: '10.0.0.1', countryId: 1 });
  await rest.must('DELETE apps/WEB/a');
  expect(await rest.listed()).toEqual(['WEB/b UP']);
});
