import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFault } from '../../../base/fault.ts'
import { type Application, limitsOf, parseApplication, type Service } from './application.ts'
import { createApplications } from './applications.ts'

const service: Service = {
  name: 'web',
  image: 'oci:images/web',
  entrypoint: [],
  command: ['serve'],
  environment: { A: '1' },
  user: '1000:1000',
  workingFolder: '/srv',
  processors: 0.5,
  memoryBytes: 2 ** 26,
  temporary: ['/data'],
}
const application: Application = {
  version: 1,
  build: 'a1',
  machines: ['a', 'b'],
  count: 1,
  entrance: { port: 80, health: '/' },
  services: [service],
}

test('an application is read as it was written', () => {
  assert.deepEqual(parseApplication(JSON.stringify(application)), application)
})

test('what release 0.3.0 would ignore needs version 3', () => {
  const entrance = { name: 'api', service: 'web', port: 81 }
  const parse = (changes: object) => parseApplication(JSON.stringify({ ...application, ...changes }))
  const nine = Array.from({ length: 9 }, (_, i) => ({ ...service, name: `s${i}` }))
  for (const changes of [{ furtherEntrances: [entrance] }, { isGuarded: true }, { services: nine }]) {
    assert.equal(parse({ ...changes, version: 3 }).version, 3)
    assert.throws(() => parse(changes), /its version is unknown/)
  }
  for (const wrong of [{ name: '../a' }, { service: 'none' }, { port: 0 }])
    assert.throws(
      () => parse({ version: 3, furtherEntrances: [{ ...entrance, ...wrong }] }),
      /furtherEntrances/,
    )
})

test('a publisher can lift limits only in a private network', async () => {
  const text = JSON.stringify({ ...application, services: [{ ...service, unlimited: ['memoryBytes'] }] })
  const files = { read: async (_: string, path: string) => new Map([[path, Buffer.from(text)]]) }
  const limitIn = async (isPrivateNetwork: boolean) => {
    const find = createApplications({ rootOf: () => 'root' }, files, isPrivateNetwork)
    return limitsOf((await find('shop', new AbortController()))!.application.services[0]!).memoryBytes
  }
  assert.deepEqual([await limitIn(true), await limitIn(false)], [undefined, 2 ** 26])
})

test('an application with volumes is for one machine at a time', () => {
  const data = { ...service, volumes: [{ name: 'data', path: '/var/lib/data' }] }
  const stored = { ...application, version: 2, services: [data], volumeKeys: { a: 'x' } }
  assert.deepEqual(parseApplication(JSON.stringify(stored)), stored)
  const others = [
    { version: 1 },
    { count: 2 },
    { volumeKeys: { a: '/' } },
    ...[
      { name: '../x', path: '/a' },
      { name: 'a', path: '/../etc' },
      { name: 'a', path: 'a:/b' },
    ].map(volume => ({
      services: [{ ...data, volumes: [volume] }],
    })),
  ]
  for (const changes of others)
    assert.throws(() => parseApplication(JSON.stringify({ ...stored, ...changes })), {
      code: 'bytes/malformed',
    })
})

test('an untrusted description is checked before it reaches Podman', () => {
  const { entrance } = application
  const others = [
    { version: 2 },
    { build: '' },
    { machines: ['a', 'a'] },
    { count: 0 },
    { countMax: 0 },
    { countMax: 17 },
    { services: [] },
    { services: [service, service] },
    { entrance: { ...entrance, port: 0 } },
    { entrance: { ...entrance, health: 'x' } },
    { entrance: undefined },
  ]
  const services = [
    ...['oci:/etc', 'oci:images/../../x', 'docker://x', 'oci:images/a/b', '--privileged'].map(image => ({
      image,
    })),
    { name: '-a' },
    { name: 'a:b' },
    { user: '--x y' },
    { temporary: ['/a:exec'] },
    { temporary: ['/../x'] },
    { environment: { 'a=b': '' } },
    { environment: { a: 1 } },
    { command: 'x' },
    { command: ['\0'] },
    { memoryBytes: 1 },
    { memoryBytes: '64m' },
    { processors: 0 },
    { workingFolder: 'x' },
  ]
  const texts = ['{', 'null', '[]', '{}'].concat(
    others.map(fields => JSON.stringify({ ...application, ...fields })),
    services.map(fields => JSON.stringify({ ...application, services: [{ ...service, ...fields }] })),
  )
  for (const text of texts)
    assert.throws(
      () => parseApplication(text),
      error => isFault(error, 'bytes/malformed'),
      text,
    )
})
