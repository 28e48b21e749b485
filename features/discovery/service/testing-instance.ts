// An instance for tests.

import type { Instance } from './instance.ts'

export function testInstance(changes: Partial<Instance> = {}): Instance {
  return {
    key: 'key',
    site: 'mysite',
    domain: 'lab.mysite',
    type: '_http._tcp',
    id: '00000000000000aa',
    publisher: 'publisher',
    signer: '0xowner',
    sequence: 1,
    expiresAt: 10_000,
    name: 'demo',
    hosts: ['192.0.2.1'],
    port: 80,
    weight: 1,
    subtypes: [],
    check: 'tcp',
    allow: [],
    state: 'passing',
    edge: '',
    isTied: false,
    ...changes,
  }
}
