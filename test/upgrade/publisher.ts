// What a publisher does during an upgrade, with the command and the library of either release. Each stage also reads
// what the earlier stages have stored.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { writeNotesApplication } from '../e2e/notes-image.ts'
import { until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'

const bindings = { databases: { DB: { name: 'shop' } }, buckets: { FILES: 'files' } }
const worker = `export default {
  async fetch(_, env) {
    const rows = await env.DB.prepare('SELECT count(*) AS n FROM stages').first('n')
    return new Response([env.WORD, rows, (await env.FILES.list()).objects.length].join(' '))
  },
}`

interface Place {
  readonly folder: string
  readonly suffix: string
  readonly edges: readonly { readonly address: string; readonly httpPort: number }[]
  /** The publisher's environment, including INXT_NETWORK. */
  readonly env: NodeJS.ProcessEnv
}

/** `program` is the folder of a checkout. */
export class Publisher {
  readonly #place: Place
  readonly #stages: string[] = []
  readonly #notes: string[] = []

  constructor(place: Place) {
    this.#place = place
  }

  async command(program: string, words: string | string[], input = '') {
    const list = typeof words === 'string' ? words.split(' ') : words
    return JSON.parse(await this.#node([join(program, 'cli', 'inxt.mjs'), ...list, '--json'], input))
  }

  /** With `token`, the library uses that key and no profile. */
  async changeSite(program: string, stage: string, token?: string): Promise<void> {
    const site = join(this.#place.folder, 'site')
    await mkdir(join(site, 'functions'), { recursive: true })
    const files = {
      'index.html': stage,
      '_functions.json': JSON.stringify(bindings),
      'functions/state.js': worker,
    }
    for (const [path, text] of Object.entries(files)) await writeFile(join(site, path), text)
    const { edges } = await this.command(program, 'publish site shop --yes')
    assert.equal(edges.length, this.#place.edges.length)
    await this.#shows('shop', '/', stage)
    await this.command(program, 'secret set WORD shop --yes', stage)
    const sql = `CREATE TABLE IF NOT EXISTS stages (name); INSERT INTO stages VALUES ('${stage}')`
    await this.command(program, ['db', 'query', sql, 'shop', '--database', 'shop'])
    await this.command(program, `bucket put files/${stage} site/index.html shop`)

    const next = `${stage}-library`
    this.#stages.push(stage, next)
    await writeFile(join(site, 'index.html'), next)
    const script = `await inxt.publish('site', 'shop', access)
      const data = { ...access, site: 'shop', database: 'shop', bucket: 'files' }
      await inxt.queryDatabase({ ...data, sql: "INSERT INTO stages VALUES ('${next}')" })
      await inxt.putObject({ ...data, key: '${next}', bytes: Buffer.from('${next}') })
      const { rows } = await inxt.queryDatabase({ ...data, sql: 'SELECT name FROM stages' })
      for (const key of rows.flat())
        console.log(Buffer.from(await inxt.getObject({ ...data, key })).toString())`
    assert.deepEqual((await this.#library(program, script, token)).trim().split('\n'), this.#stages)
    await this.command(program, `bucket get files/${this.#stages[0]} ${stage}.txt shop`)
    assert.equal(await readFile(join(this.#place.folder, `${stage}.txt`), 'utf8'), this.#stages[0])
    await this.#shows('shop', '/', next)
    await this.#shows('shop', '/state', `${stage} ${this.#stages.length} ${this.#stages.length}`)
    console.log(`${Math.round(performance.now() / 1000)} s: site, database and objects of ${stage}`)
  }

  /** Deploys or updates an application with a volume, and adds a note to that. */
  async deploy(program: string, version: string, by: 'command' | 'library' = 'command'): Promise<void> {
    const folder = join(this.#place.folder, 'notes')
    if (this.#notes.length === 0) await writeNotesApplication(folder)
    await writeFile(join(folder, '.env'), `VERSION=${version}\n`)
    const script = `const project = await inxt.readProject('notes/compose.yaml')
      await inxt.deployApplication({ ...access, site: 'notes', project })`
    if (by === 'library') await this.#library(program, script)
    else await this.command(program, 'app deploy notes/compose.yaml notes --yes')
    await this.#shows('notes', '/cgi-bin/version', version)
    await this.#shows('notes', `/cgi-bin/put?${version}`, 'stored')
    this.#notes.push(version)
    await this.checkNotes()
    console.log(`${Math.round(performance.now() / 1000)} s: application of ${version}`)
  }

  async checkNotes(): Promise<void> {
    for (const note of this.#notes) await this.#shows('notes', `/cgi-bin/get?${note}`, 'stored')
  }

  async #shows(site: string, path: string, text: string): Promise<void> {
    for (const edge of this.#place.edges)
      await until(`${edge.address} shows ${text} at ${site}${path}`, 120_000, async () => {
        assert.equal(`${(await fetchSite(edge, `${site}.${this.#place.suffix}`, path)).body}`, text)
        return true
      })
  }

  #library(program: string, script: string, token?: string): Promise<string> {
    const access = token
      ? `await inxt.openKey('${token}')`
      : '{ network: await inxt.openNetwork(process.env.INXT_NETWORK) }'
    const head = `import * as inxt from '${join(program, 'dist/client/inxt.js')}'\nconst access = ${access}\n`
    const noProfile = {
      HOME: join(this.#place.folder, 'build.home'),
      XDG_CONFIG_HOME: undefined,
      INXT_NETWORK: undefined,
    }
    return this.#node(['--input-type=module', '-e', head + script], '', token ? noProfile : {})
  }

  async #node(words: string[], input: string, variables = {}): Promise<string> {
    const { PATH, INXT_BUILT } = process.env
    const env = { PATH, INXT_BUILT, ...this.#place.env, ...variables }
    const running = promisify(execFile)(process.execPath, words, { cwd: this.#place.folder, env })
    running.child.stdin!.end(input)
    return (await running).stdout
  }
}
