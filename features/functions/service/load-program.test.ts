import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { utf8 } from '../../../base/bytes.ts'
import { isFault } from '../../../base/fault.ts'
import {
  envOf,
  loadProgram,
  type Program,
  ProgramTable,
} from '../../../services/function-files/load-program.ts'
import { parseOptions } from '../../../services/function-files/options-file.ts'
import type { SiteFiles } from '../../../services/site-files.ts'
import { stripTypes } from './io/strip-types.ts'

const { signal } = new AbortController()

async function load(site: Readonly<Record<string, string>>): Promise<Program> {
  const files: SiteFiles = {
    async read(_, path) {
      const found = Object.entries(site).filter(([name]) => name === path || name.startsWith(`${path}/`))
      return new Map(found.map(([name, text]) => [name, utf8(text)]))
    },
  }
  return (await loadProgram(files, stripTypes, '', signal))!
}

const to = (routes: number[], middleware: number[]) => ({ route: JSON.stringify({ routes, middleware }) })

describe('the functions of a site', () => {
  test('middleware precedes the functions and files of its folder, and never shows sources', async () => {
    const table = new ProgramTable(
      await load({
        '_functions.json': '',
        'functions/_middleware.js': '',
        'functions/users/[id]/_middleware.js': '',
        'functions/users/[id]/index.js': '',
      }),
    )
    const rows: readonly (readonly [path: string, match: unknown])[] = [
      ['', { ...to([], [0]), guardsFiles: true }],
      ['other/file.txt', { ...to([], [0]), guardsFiles: true }],
      ['users/7', { ...to([0], [0, 1]), guardsFiles: true }],
      ['users/7/photo.png', { ...to([], [0, 1]), guardsFiles: true }],
      ['functions/_middleware.js', 'source'],
      ['_functions.json', 'source'],
    ]
    for (const [path, match] of rows) assert.deepEqual(table.match(path === '' ? [] : path.split('/')), match)
  })

  test('a rule of _routes.json for a folder covers its index page', async () => {
    const site = { '_functions.json': '', '_worker.js': '', '_routes.json': '{"include":["/admin/*"]}' }
    const table = new ProgramTable(await load(site))
    assert.deepEqual(table.match(['admin'], true), to([], []))
    assert.equal(table.match(['admin'], false), undefined)
    assert.equal(table.match([], true), undefined)
  })

  test('_routes.json says for which paths a program precedes the files', async () => {
    const site = { '_functions.json': '', '_worker.js': '' }
    const rules = '{ "version": 1, "include": ["/*"], "exclude": ["/assets/*", "/robots.txt"] }'
    const first = new ProgramTable(await load({ ...site, '_routes.json': rules }))
    const rows: readonly (readonly [path: string, match: unknown])[] = [
      ['', to([], [])],
      ['about/team', to([], [])],
      ['assets/a/b.js', undefined],
      ['robots.txt', undefined],
      ['_worker.js', 'source'],
      ['_routes.json', 'source'],
    ]
    for (const [path, match] of rows) assert.deepEqual(first.match(path === '' ? [] : path.split('/')), match)
    assert.equal(first.answersRest, false)
    const last = new ProgramTable(await load(site))
    assert.deepEqual([last.match([]), last.answersRest], [undefined, true])
    for (const wrong of ['{}', '{ "include": [] }', '{ "include": ["api"] }', '[]', '{'])
      await assert.rejects(load({ ...site, '_routes.json': wrong }), error =>
        isFault(error, 'config/invalid'),
      )
  })

  test('an error in the options names the value', () => {
    const rows: readonly (readonly [options: string, error: RegExp | undefined])[] = [
      ['{ "crons": ["*/15 * * *"] }', /"\*\/15 \* \* \*": .*write minute, hour/],
      ['{ "crons": ["0 0 31 2 *"] }', /never due/],
      ['{ "crons": ["@daily", "0 9 * * MON-FRI", "0 0 L * *"] }', undefined],
      ['{ "env": { "KV": "x" } }', /KV, a name that every function has/],
      ['{ "env": { "a-b": "x" } }', /"a-b"/],
      ['{ "env": { "PORT": 80, "FLAGS": { "a": true } }, "kv": ["SESSIONS"] }', undefined],
      ['{ "kv": ["KV"] }', /"kv"/],
      ['{ "vars": {} }', /"vars" is unknown/],
    ]
    for (const [options, error] of rows) {
      if (error === undefined) parseOptions(options)
      else assert.throws(() => parseOptions(options), error)
    }
  })

  test('TypeScript loses its types, and an error names the file', async () => {
    const { modules, routes } = await load({
      '_functions.json': '',
      'functions/a.ts': 'export const one: number = 1',
      'functions/types.d.ts': 'declare const x: number',
    })
    assert.deepEqual(
      routes.routes.map(({ module }) => module),
      ['functions/a.ts'],
    )
    assert.equal(Buffer.from(modules.get('functions/a.ts')!).toString(), 'export const one         = 1')
    const enums = load({ '_functions.json': '', 'functions/b.ts': 'enum A { B }' })
    await assert.rejects(
      enums,
      error => isFault(error, 'config/invalid') && /functions\/b\.ts: .*enum/.test(`${error}`),
    )
    // The parser of Node.js breaks on this; the next site finds a new one.
    await assert.rejects(load({ '_functions.json': '', 'functions/c.ts': '('.repeat(300_000) }))
    assert.equal((await load({ '_functions.json': '', 'functions/d.ts': '' })).routes.routes.length, 1)
  })
})

test('a secret overrides a variable, and no binding', () => {
  const options = parseOptions(
    JSON.stringify({
      env: { KEY: 'public' },
      kv: ['SESSIONS'],
      databases: { DB: { name: 'app' } },
      buckets: { FILES: 'files' },
    }),
  )
  const values = { KEY: 'secret', SESSIONS: 'a', DB: 'b', FILES: 'c' }
  assert.deepEqual(envOf(options, { version: '1', values }).env, { KEY: 'secret' })
})
