/** Generates Go and Java code from the public .proto files with protoc, and compiles it. */
import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packageFile } from '../../src/base/package.js';
import { runOrThrow } from '../compat/processes.js';
import { publicProtoFiles } from '../compat/raw.js';

const protoDirectory = packageFile('proto');
const files = publicProtoFiles(protoDirectory);

function scratch(): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-protoc-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

test('Go', async () => {
  const cwd = scratch();
  const env = { GOBIN: cwd, PATH: `${cwd}${path.delimiter}${process.env.PATH}` };
  const plugins = [
    'google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.6',
    'google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.5.1',
  ];
  for (const plugin of plugins) await runOrThrow(['go', 'install', plugin], { cwd, env });
  await runOrThrow(['protoc', `-I${protoDirectory}`, '--go_out=.', '--go-grpc_out=.', ...files], { cwd, env });
  expect(readdirSync(path.join(cwd, 'quorate/v1'))).toContain('config_grpc.pb.go');
  // Only etcd's packages import each other, so one module with etcd's path can hold everything.
  cpSync(path.join(cwd, 'go.etcd.io/etcd'), cwd, { recursive: true });
  rmSync(path.join(cwd, 'go.etcd.io'), { recursive: true });
  writeFileSync(path.join(cwd, 'go.mod'), 'module go.etcd.io/etcd\ngo 1.23\nrequire google.golang.org/grpc v1.72.0\n');
  await runOrThrow(['go', 'build', '-mod=mod', './...'], { cwd });
});

test('Java', async () => {
  const cwd = scratch();
  await runOrThrow(['protoc', `-I${protoDirectory}`, '--java_out=.', ...files], { cwd });
  // protoc 3.21.12 goes with protobuf-java 3.21.12, and protoc 29.3 with 4.29.3.
  const [, version = ''] = (await runOrThrow(['protoc', '--version'])).trim().split(' ');
  const runtime = version.startsWith('3.') ? version : `${Number.parseInt(version, 10) < 26 ? 3 : 4}.${version}`;
  const copy = 'org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy';
  const artifact = `-Dartifact=com.google.protobuf:protobuf-java:${runtime}`;
  await runOrThrow(['mvn', '-q', copy, artifact, '-DoutputDirectory=.'], { cwd });
  const sources = readdirSync(cwd, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.java'));
  expect(sources).toContain('io/quorate/v1/ConfigProto.java');
  await runOrThrow(['javac', '-d', 'classes', '-cp', `protobuf-java-${runtime}.jar`, ...sources], { cwd });
});
