import assert from 'node:assert/strict'
import { test } from 'node:test'
import { needsOf } from '../service/application.ts'
import { readCompose } from '../service/compose/compose-file.ts'
import type { Machine } from '../service/placement.ts'
import { formatSealedServices, parseSealedServices, publicPartOf } from '../service/sealed-services.ts'
import { checkProject, startMsOf } from './deploy-application.ts'
import { limitNotes, termsOf, withTerms } from './machine-terms.ts'
import { unpackedService } from './pack-services.ts'

const compose = readCompose(
  `services:
  web: { image: a, ports: [80], restart: unless-stopped }
  db: { image: b, mem_limit: 1g, volumes: ["data:/data"] }`,
  {},
)
const released = { edge: '192.0.2.1', engine: 'podman', diskBytes: 2 ** 30, bytesPerS: 12_500_000 } as Machine
const own: Machine = {
  ...released,
  terms: { allowsUnlimited: true, memoryBytes: 2 ** 32, outgoing: 'direct' },
}
const open: Machine = {
  ...released,
  terms: { allowsUnlimited: false, memoryBytes: 2 ** 32, outgoing: 'none' },
}

function servicesOn(...machines: Machine[]) {
  const terms = termsOf(machines, compose)
  return compose.services.map(service => withTerms(unpackedService(service), terms))
}

test('in a private network only the limits of the file and of the machine apply, and all are named', () => {
  const services = servicesOn(own, { edge: 'silent' } as Machine)
  assert.deepEqual(needsOf({ services }), { processors: 0, memoryBytes: 2 ** 30 + 2 ** 23 })
  assert.deepEqual(limitNotes(compose, services, [own]), [
    'web: no limit of its own for memory or CPU',
    'db: at most 1 GiB of memory',
    'all applications of a machine share 4 GiB of memory (hosting.memoryBytesMax)',
    'the volumes may take 1 GiB together (hosting.volumeBytesMax)',
    'it may send and receive 100 Mbit/s (hosting.bytesPerSMax)',
  ])
})

test('elsewhere the default limits are named with the keys that change them', () => {
  const notes = limitNotes(compose, servicesOn(open), [open])
  assert.equal(
    notes[0],
    'web: at most 256 MiB of memory unless you set mem_limit, and 0.25 CPU cores unless you set cpus',
  )
  assert.equal(notes.at(-1), 'on 192.0.2.1 it can reach no other servers (see hosting.internet)')
})

test('sealed services open as they were written, also those of earlier releases', () => {
  const services = servicesOn(own)
  const text = formatSealedServices({ owner: 'o', hasPrivateImages: false, services })
  const opened = parseSealedServices(text, { services: services.map(publicPartOf) }).services
  assert.partialDeepStrictEqual(opened, [
    { restart: 'unless-stopped', unlimited: ['processors', 'memoryBytes'] },
    { restart: 'no', unlimited: ['processors'] },
  ])
  const earlier = JSON.parse(text).services
  const renamed = JSON.stringify({ version: 2, services2: earlier })
  assert.deepEqual(parseSealedServices(renamed, { services: opened }).services, opened)
  const stored = parseSealedServices(JSON.stringify({ services: earlier }), { services: opened })
  assert.equal(stored.services[1]!.restart, 'on-failure', 'what 0.3.0 deployed is restarted as before')
})

test('the wait includes the start period of each health check', () => {
  const health = { command: ['true'], intervalMs: 10_000, timeoutMs: 1000, startMs: 600_000, retries: 3 }
  assert.equal(startMsOf([{ health }, {}]), 630_000)
})

test('a _proxy.json is checked before anything is built', () => {
  const check = (proxyText: string) => () => checkProject({ file: '', compose, proxyText }, 'shop')
  check('{ "origins": { "app:shop": {} }, "access": [{ "path": "/*", "deny": "DE" }] }')()
  assert.throws(check('{ "origins": { "app:other": {} } }'), /_proxy.json: the only key .* "app:shop"/)
  assert.throws(check('{ "acess": [] }'), /_proxy.json: acess is unknown/)
})
