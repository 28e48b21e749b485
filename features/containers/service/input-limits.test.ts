// The readers of Compose files and of `_app.json`, with inputs ten times the usual size and beyond. They run in a
// thread whose heap is limited, so an input that multiplies in memory fails the test.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { isMainThread, parentPort, Worker } from 'node:worker_threads'
import { readTextFile } from '../../../base/io/file.ts'
import { parseApplication } from './application.ts'
import { readCompose } from './compose/compose-file.ts'
import { composeBytesMax } from './compose/compose-yaml.ts'

const web = 'services:\n  web:\n    image: a\n    ports: [80]\n'
const times = (count: number, part: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => part(i)).join('')
const service = (i: number): string =>
  `  s${i}:\n    image: a\n    ports: [${i + 1}]\n    environment:\n${times(30, k => `      NAME_${k}: some value\n`)}`

const composeFiles: Record<string, readonly [text: string, outcome: RegExp]> = {
  'a hundred services': [`services:\n${times(100, service)}`, /^services: there are 100,/],
  'shared settings': [
    `x-a: &a { user: x }\n${web}${times(200, i => `  s${i}: { <<: *a, image: a }\n`)}`,
    /^services: there are 201,/,
  ],
  'many ports': [`${web}    expose: [${times(10_000, i => `${i + 100},`)}]`, /^ok$/],
  'unclosed variables': [`${web}    command: ${'${a:-'.repeat(50_000)}`, /does not start a valid variable/],
  'variables in variables': [
    `${web}    command: ${'${a:-'.repeat(20_000)}${'}'.repeat(20_000)}`,
    /does not start a valid variable/,
  ],
  'unclosed quotes': [`${web}    command: x ${'\\"'.repeat(120_000)}`, /^ok$/],
  'too large': [`#${'x'.repeat(composeBytesMax)}`, /larger than 262144 bytes/],
  'too many values': [`a:\n${'- 1\n'.repeat(60_000)}`, /more than 30000 keys.* at line 15001$/],
  'too deep': [`a: 1\nb: ${'['.repeat(60)}${']'.repeat(60)}`, /nested more than 50 levels deep at line 2$/],
  'far too deep': ['['.repeat(29_000), /nested more than 50 levels deep at line 1/],
  'aliases that multiply': [
    `k0: &a0 x\n${times(40, i => `k${i + 1}: &a${i + 1} [*a${i}, *a${i}]\n`)}`,
    /aliases make the file larger than 1048576 bytes at line \d+$/,
  ],
  'too many aliases': [`a: &a 1\nb: [${'*a,'.repeat(2000)}]`, /more than 1000 aliases at line 2$/],
  'an alias in itself': ['a: &a [*a]', /the alias \*a refers to no earlier, complete value at line 1$/],
  'a key twice': [`${web}    image: b`, /the key image appears twice at line 5$/],
  'many errors': [
    `${web}${times(5000, i => `    k${i}: 1\n`)}`,
    /^services.web.k0: .*and 4950 more errors$/s,
  ],
}

function outcomeOf(text: string): string {
  try {
    readCompose(text, {})
    return 'ok'
  } catch (error) {
    return `${(error as Error).message}`
  }
}

if (!isMainThread) parentPort!.postMessage(Object.values(composeFiles).map(([text]) => outcomeOf(text)))
else {
  test('a Compose file is read in 128 MB, or refused with the limit and the line', async () => {
    const worker = new Worker(import.meta.filename, { resourceLimits: { maxOldGenerationSizeMb: 128 } })
    const [outcomes] = await once(worker, 'message')
    for (const [i, [name, [, expected]]] of Object.entries(composeFiles).entries())
      assert.match(outcomes[i], expected, `${name}: ${outcomes[i]}`)
  })

  test('a file without an end is read up to the limit only', async () => {
    await assert.rejects(readTextFile('/dev/zero', composeBytesMax), /limit of 256 KiB/)
  })

  test('an application that edges would refuse is refused with the field', () => {
    const textOf = (environment: Record<string, string>): string => {
      const lists = { entrypoint: [], command: [], temporary: [], user: '', workingFolder: '' }
      const one = {
        ...lists,
        name: 'web',
        image: 'oci:images/web',
        processors: 1,
        memoryBytes: 1e8,
        environment,
      }
      const entrance = { port: 80, health: '' }
      return JSON.stringify({ version: 1, build: 'b', machines: [], count: 1, entrance, services: [one] })
    }
    const variables = (count: number) =>
      Object.fromEntries(Array.from({ length: count }, (_, i) => [`V${i}`, '']))
    assert.equal(parseApplication(textOf(variables(500))).services.length, 1)
    assert.throws(() => parseApplication(textOf(variables(501))), /"web": its environment has more than 500/)
    assert.throws(() => parseApplication(textOf({ 'A B': '' })), /its variable "A B" is not valid/)
    assert.throws(() => parseApplication(textOf({ A: 'x'.repeat(70_000) })), /at most 65536 are allowed/)
  })
}
