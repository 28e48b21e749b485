import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { inspect } from 'node:util'
import type { KeyRequest } from '../leader/store-messages.ts'
import { readOwnServers } from './own-servers.ts'
import { readServersFile } from './servers-file.ts'

const folder = await mkdtemp(join(tmpdir(), 'inxt-servers-'))
after(() => rm(folder, { recursive: true }))
const file = join(folder, 'servers.json')

async function read(content: string | Buffer) {
  await writeFile(file, content)
  return readServersFile(file)
}

test('reads the file as editors save it', async () => {
  const text = '{\n  "shop": "redis://:50%25off@127.0.0.1:1"\n}\n'
  const forms = [
    text,
    `\ufeff${text.replaceAll('\n', '\r\n')}`,
    Buffer.from(`\ufeff${text}`, 'utf16le'),
    text.replace('"\n', '", // the shop\n'),
  ]
  for (const form of forms) {
    const { servers, problems } = await read(form)
    assert.deepEqual([servers.get('shop')!.login, problems], [['default', '50%off'], []])
  }
})

test('a stray % closes the store of that site only, and no use of it ends the process', async () => {
  for (const login of ['edge:50%off', 'edge:100%', 'edge:%ff', 'ed%ge:word']) {
    const { problems } = await read(
      `{\n"blog": "redis://127.0.0.1:1",\n"shop": "redis://${login}@127.0.0.1:1"}`,
    )
    const cause =
      'the server of shop cannot be used, because a % in its user or password is not written as %25'
    assert.deepEqual(problems, [`${file}:3: ${cause}`])
    const servers = await readOwnServers(file)
    const refusal = { code: 'net/unreachable', message: /redis.serversFile .* invalid/ }
    await assert.rejects(servers.get('shop')!.connect(), refusal)
    await assert.rejects(servers.get('shop')!.run({} as KeyRequest), refusal)
    await assert.rejects(servers.get('blog')!.connect(), /cannot be reached/)
  }
})

test('reports entries without effect', async () => {
  const { problems } = await read('{"shop": "redis://a",\n"shop": "redis://b",\n"Blog": "redis://c"}')
  assert.equal(problems.length, 2)
  assert.match(problems[0]!, /:2: the entry replaces the one on line 1/)
  assert.match(problems[1]!, /:3: the entry has no effect/)
})

test('an error names its line and never the password', async () => {
  const good = '{\n"blog": "redis://:sesame@a",\n'
  const rows: [text: string, what: RegExp][] = [
    [`${good}"shop": redis:sesame\n}`, /:3: invalid JSON/],
    [`${good}"shop": "redis://:sesame@a\n}`, /:3: invalid JSON/],
    [`${good}"shop": "redis://:sesame@a"\n"wiki": "redis://a"\n}`, /:4: invalid JSON/],
    [`${good}"shop": "redis://:sesame@a"\n`, /:3: invalid JSON/],
    [`${good}\n"shop": "redis://:sesame#1@a"}`, /:4: the server of shop must be/],
    [`${good}"shop": { "password": "sesame" }}`, /:3: the server of shop must be/],
    [`${good}"redis://:sesame@a": "shop"}`, /:3: the server must be/],
    ['["redis://:sesame@a"]', /:1: must be a JSON object/],
    ['', /:1: the file is empty/],
  ]
  for (const [text, what] of rows) {
    const error = await read(text).then(
      () => assert.fail(text),
      (error: Error) => error,
    )
    assert.match(error.message, what)
    assert.doesNotMatch(inspect(error), /sesame/)
  }
})
