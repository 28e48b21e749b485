// A folder that somebody else has sent, beside files of the machine that must stay unread.

import assert from 'node:assert/strict'
import { mkdir, mkdtemp, realpath, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { scanFolder } from './scan-folder.ts'

type Files = Readonly<Record<string, string>>

const machine = await realpath(await mkdtemp(join(tmpdir(), 'inxt-confined-')))
after(() => rm(machine, { recursive: true }))

async function write(folder: string, files: Files): Promise<void> {
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), text)
  }
}

await write(machine, {
  'key.json': '{ "key": "MARKER" }',
  'key.txt': 'MARKER',
  'key.pem': 'MARKER MARKER',
  'key.wasm': 'MARKER',
  'keys/MARKER.js': 'export default "MARKER"',
  'node_modules/above/index.js': 'export default "MARKER"',
  'package.json': '{ "imports": { "#key": "./key.json" } }',
  'tsconfig.json': '{ "compilerOptions": { "jsxFactory": "MARKER", "paths": { "key": ["./key.json"] } } }',
})

async function siteWith(files: Files): Promise<string> {
  const site = await mkdtemp(join(machine, 'site-'))
  await write(site, { '_functions.json': '{}', ...files })
  return site
}

/** Returns all generated files as one text, or the error. */
async function outcomeOf(site: string, isConfined = true): Promise<string> {
  try {
    const { files } = await scanFolder(site, { isConfined })
    return [...files.values()].map(({ content = [] }) => Buffer.from(content)).join('\n')
  } catch (error) {
    if (!isFault(error, 'config/invalid')) throw error
    return `refused: ${error.message}`
  }
}

const importing = (name: string, more: Files = {}): Files => ({
  'functions/a.js': `import value from ${JSON.stringify(name)}; export default () => value`,
  ...more,
})
const computing = (call: string): Files => ({
  'functions/a.tsx': `export default name => ${call}`,
})
const describing = (description: object): Files =>
  importing('one', { 'node_modules/one/package.json': JSON.stringify(description) })

const reaching: Readonly<Record<string, Files>> = {
  'an absolute path': importing(join(machine, 'key.json')),
  'a relative path': importing('../../key.json'),
  'a text': importing('../../key.txt'),
  WebAssembly: importing('../../key.wasm'),
  'a Worker': { '_worker.js': 'export { default } from "../key.json"' },
  'an attribute': { 'functions/a.js': 'export { default } from "../../key.pem" with { type: "text" }' },
  require: computing('require("../../key.json")'),
  'a package above': importing('above'),
  'a path through a package': importing('one/../../../key.json', { 'node_modules/one/index.js': '' }),
  main: describing({ main: '../../../key.json' }),
  browser: importing('one', { 'package.json': '{ "browser": { "one": "../key.json" } }' }),
  'imports above': importing('#key'),
  'paths above': importing('key'),
  paths: importing('k', { 'tsconfig.json': '{ "compilerOptions": { "paths": { "k": ["../key.json"] } } }' }),
  baseUrl: importing('key.json', { 'tsconfig.json': '{ "compilerOptions": { "baseUrl": ".." } }' }),
  'a sum': computing('import("../../keys/" + name + ".js")'),
  // biome-ignore lint/suspicious/noTemplateCurlyInString: This is the code of the function.
  'a template': computing('require(`../../keys/${name}.js`)'),
  'a caught error': computing('{ try { return require("../../keys/" + name + ".js") } catch {} }'),
  'a file without an ending': importing('../plain', {
    plain: 'export default n => import("../keys/" + n + ".js")',
  }),
  'a choice': computing('import(name ? "../../keys/" + name + ".js" : name)'),
  'module.require': {
    'functions/a.tsx': 'module.exports = name => module.require("../../keys/" + name + ".js")',
  },
}

for (const [way, files] of Object.entries(reaching))
  test(`the user's own folder reaches other files by ${way}, and a sent one is refused`, async () => {
    const site = await siteWith(files)
    assert.match(await outcomeOf(site, false), /MARKER/)
    const outcome = await outcomeOf(site)
    assert.match(
      outcome,
      /^refused: (\S+:1:\d+: The folder contains no|.* is computed.* See (functions|plain))/,
    )
    assert.doesNotMatch(outcome, /MARKER/)
  })

test('settings outside the folder have no effect, and no error quotes them', async () => {
  for (const config of [{}, { 'tsconfig.json': '{ "extends": ["../key.pem", "../tsconfig.json"] }' }]) {
    const site = await siteWith({ ...computing('<p />'), ...config })
    assert.match(await outcomeOf(site, false), /MARKER/)
    assert.match(await outcomeOf(site), /React\.createElement\("p"/)
  }
})

test('links, exports and source maps do not lead out', async () => {
  const site = await siteWith(importing('../lib/key.json'))
  await symlink(machine, join(site, 'lib'))
  assert.match(await outcomeOf(site), /^refused: .*contains no/)
  const exporting = await siteWith(describing({ exports: './../../../key.json' }))
  assert.match(await outcomeOf(exporting), /^refused: .*contains no/)
  const mapped = await siteWith(computing('1\n//# sourceMappingURL=../../key.pem'))
  assert.doesNotMatch(await outcomeOf(mapped), /MARKER|refused/)
})

test('an error does not reveal whether a local file exists', async () => {
  const outcomes = ['key', 'non'].map(async name =>
    (await outcomeOf(await siteWith(importing(`../../${name}.json`)))).replace(name, ''),
  )
  assert.equal(await outcomes[0], await outcomes[1])
})

test('a broken package.json is named', async () => {
  const site = await siteWith(importing('one', { 'node_modules/one/package.json': '{' }))
  assert.equal(
    await outcomeOf(site),
    'refused: functions/a.js:1:19: node_modules/one/package.json is not valid JSON',
  )
})

test('a sent folder can use its own packages, settings and data', async () => {
  const names = ['../data.json', '../note.txt', '../lib', '../lib/typed.js', '@/aliased', '#own']
  names.push('@scope/exported', '@scope/exported/parts/one', 'classic')
  const site = await siteWith({
    'functions/*.tsx': `${names.map((name, i) => `import v${i} from "${name}"`).join('\n')}
      import { env } from "cloudflare:workers"
      import code from "../code.wasm"
      export default name => [${names.map((_, i) => `v${i}`)}, env, code, <p />, import(name)]`,
    'data.json': '"own json"',
    'note.txt': 'own text',
    'code.wasm': 'own wasm',
    'lib/index.ts': 'export default "own index"',
    'lib/typed.ts': 'export default "own types" as string',
    'lib/aliased.ts': 'export default "own alias"',
    'lib/own.js': 'export default "own import"',
    'package.json': '{ "imports": { "#own": "./lib/own.js" } }',
    'base.json': '{ "compilerOptions": { "jsxFactory": "ownFactory" } }',
    'tsconfig.json': '{ "extends": "./base", "compilerOptions": { "paths": { "@/*": ["./lib/*"] } }, }',
    'node_modules/@scope/exported/package.json': JSON.stringify({
      exports: { '.': { node: './none.js', workerd: './worker.js' }, './parts/*': './dist/*.js' },
    }),
    'node_modules/@scope/exported/worker.js': 'export default "own condition"',
    'node_modules/@scope/exported/dist/one.js': 'export default "own pattern"',
    'node_modules/classic/package.json':
      '{ "main": "node", "browser": { "./node.js": "./web.js", "no": false } }',
    'node_modules/classic/node.js': 'module.exports = "for Node.js"',
    'node_modules/classic/web.js': `try { require("optional") } catch {}
      module.exports = ["own browser", require("no"), require("crypto")]`,
  })
  const outcome = await outcomeOf(site)
  for (const word of 'json text wasm index types alias import condition pattern browser'.split(' '))
    assert.ok(outcome.includes(`own ${word}`), `${word}: ${outcome}`)
  assert.match(outcome, /ownFactory\("p"/)
  assert.match(outcome, /from "cloudflare:workers"/)
  assert.ok(!outcome.includes(machine), 'the bundle names no path of the machine')
  const { files } = await scanFolder(site, { isConfined: true })
  assert.ok(!files.has('data.json'), 'what only functions use is not published beside them')
})
