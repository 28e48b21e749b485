import assert from 'node:assert/strict'
import { globSync, mkdirSync, mkdtempDisposableSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { before, test } from 'node:test'
import type { OutputChunk, Plugin } from 'rolldown'
import { beaconNetwork } from '../registry-contract/beacon/beacon-networks.ts'
import { createTestChain } from '../registry-contract/beacon/testing-beacon-chain.ts'
import { type BundledProgram, bundleProgram } from './bundle-program.ts'
import { bundledPackages } from './bundled-packages.ts'
import { everydayCommands } from './command-chunks.ts'
import { packageSbom, releaseSbom } from './sbom.ts'

const root = join(import.meta.dirname, '..')
const changedLibraryFiles = new Set<string>()
let program: BundledProgram
let chunks: Map<string, OutputChunk>

before(async () => {
  // The last plugin sees what the others have made of a file.
  const witness: Plugin = {
    name: 'witness',
    transform(code, path) {
      if (path.includes('node_modules') && code !== readFileSync(path, 'utf8')) changedLibraryFiles.add(path)
    },
    moduleParsed({ id, importedIds }) {
      const isOurs = (path: string): boolean => path.startsWith(root) && !path.includes('node_modules')
      if (id.includes('node_modules') && importedIds.some(isOurs)) changedLibraryFiles.add(id)
    },
  }
  program = await bundleProgram([witness])
  chunks = new Map(program.files.filter(file => file.type === 'chunk').map(file => [file.fileName, file]))
})

/** Returns the chunks with these names, and all that they import. */
function reachableFrom(names: string[], importsOf = (chunk: OutputChunk) => chunk.imports): OutputChunk[] {
  const found = new Set(names.flatMap(name => chunks.get(name) ?? []))
  for (const chunk of found)
    for (const name of importsOf(chunk)) if (chunks.has(name)) found.add(chunks.get(name)!)
  return [...found]
}

const allImportsOf = (chunk: OutputChunk): string[] => [...chunk.imports, ...chunk.dynamicImports]

test('the build neither rewrites nor replaces a file of a library', () => {
  assert.ok(program.inputs.filter(path => path.includes('node_modules/')).length > 1000)
  assert.deepEqual([...changedLibraryFiles], [])
})

test('the generated classes of the Kubernetes client are left out', () => {
  assert.deepEqual(
    program.included.filter(path => /client-node\/dist\/gen\/(models|types)\//.test(path)),
    [],
  )
})

test('an everyday command loads at most 45 files and 2.3 MB', t => {
  const ofProgram = reachableFrom(['cli/main.js'], allImportsOf)
  for (const [command, sources] of Object.entries(everydayCommands)) {
    const paths = new Set<string | null>(sources.map(source => join(root, source)))
    const first = ofProgram.filter(
      ({ facadeModuleId, moduleIds }) => paths.has(facadeModuleId) || moduleIds.some(id => paths.has(id)),
    )
    const loaded = reachableFrom(first.map(({ fileName }) => fileName))
    const bytes = loaded.reduce((sum, { code }) => sum + code.length, 0)
    const summary = `${command}: ${loaded.length} files, ${bytes} bytes`
    t.diagnostic(summary)
    assert.ok(loaded.length > 1 && loaded.length <= 45 && bytes <= 2.3e6, summary)
  }
})

test('a private edge that proves names loads neither the EVM, nor ethers, nor the code that publishes', () => {
  const sources = [
    'cli/commands/edge/edge.ts',
    'services/chain/io/built-in-chain.ts',
    'registry-contract/proofs/trie-library.ts',
    ...globSync('features/*/{edge,service/io/open-feature}.ts', { cwd: root }),
  ].map(source => join(root, source))
  const first = reachableFrom(['cli/main.js'], allImportsOf).filter(({ moduleIds }) =>
    moduleIds.some(id => sources.includes(id)),
  )
  assert.ok(sources.every(source => first.some(({ moduleIds }) => moduleIds.includes(source))))
  const modules = reachableFrom(first.map(({ fileName }) => fileName)).flatMap(({ moduleIds }) => moduleIds)
  assert.deepEqual(
    modules.filter(id => /@ethereumjs\/evm\/|\/ethers\/lib|publication-session/.test(id)),
    [],
  )
})

test('no thread can load a module twice', () => {
  for (const { fileName, isEntry } of chunks.values()) {
    if (!isEntry) continue
    const modules = reachableFrom([fileName], allImportsOf).flatMap(({ moduleIds }) => moduleIds)
    assert.equal(new Set(modules).size, modules.length, fileName)
  }
})

test('no chunk runs before its imports, or waits for an entry', () => {
  for (const chunk of chunks.values()) {
    const blocking = reachableFrom(chunk.imports).filter(other => other === chunk || other.isEntry)
    assert.equal(blocking[0]?.fileName, undefined, chunk.fileName)
  }
})

test('the bundled light client follows a chain, although the add-ons of Lodestar are left out', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'inxt-light-client-'))
  mkdirSync(join(folder.path, 'shared'))
  writeFileSync(join(folder.path, 'package.json'), '{ "type": "module" }')
  symlinkSync(join(root, 'node_modules'), join(folder.path, 'node_modules'))
  const load = (name: string) => {
    const source = join(root, 'registry-contract/beacon', name)
    const { fileName } = chunks.values().find(({ facadeModuleId }) => facadeModuleId === source)!
    for (const chunk of reachableFrom([fileName]))
      writeFileSync(join(folder.path, chunk.fileName), chunk.code)
    return import(join(folder.path, fileName))
  }
  const bundled = { ...(await load('follow-finality.ts')), ...(await load('beacon-networks.ts')) }

  const { config, genesisAt } = beaconNetwork('mainnet')
  const chain = createTestChain(config)
  const start = 1700 * 32 * 256
  const { root: checkpoint, answer } = chain.bootstrap(start, `0x${'b0'.repeat(32)}`)
  const slots = { finalizedSlot: start + 32, attestedSlot: start + 96, signatureSlot: start + 97 }
  const executionHash = `0x${'ff'.repeat(32)}`
  const endpoint = {
    host: 'beacon',
    bootstrap: async () => answer,
    updates: async () => [],
    finality: async () => chain.update({ ...slots, kind: 'finality', executionHash }),
  }
  const network = bundled.beaconNetwork('mainnet')
  const { finalHash } = bundled.createFinality({ network, checkpoint, endpoints: [endpoint] })
  assert.equal(await finalHash(genesisAt + (start + 100) * config.SLOT_DURATION_MS), executionHash)
})

function deliveriesOf({ components }: ReturnType<typeof packageSbom>, name: string): string[] {
  return components.filter(one => one.name === name).map(({ properties }) => properties[0]!.value)
}

test('the SBOM of the package lists what users get, and no development tool', () => {
  const sbom = packageSbom(root, bundledPackages(program))
  const expected = {
    ethers: ['bundled'],
    '@ethereumjs/evm': ['bundled'],
    'sonic-boom': ['installed'],
    '@cloudflare/workerd-linux-64': ['on-demand'],
    typescript: [],
    dns2: [],
  }
  for (const [name, deliveries] of Object.entries(expected))
    assert.deepEqual(deliveriesOf(sbom, name), deliveries, name)
  assert.deepEqual(deliveriesOf(sbom, '@openzeppelin/contracts'), ['bundled'])
  assert.ok(
    sbom.components.some(({ purl }) => purl === 'pkg:npm/%40noble/curves@1.2.0'),
    'the copy within ethers',
  )
  for (const { name, hashes } of sbom.components) assert.equal(hashes?.[0]?.content.length, 128, name)
})

test('the SBOM of a release lists the versions that are in its folder', () => {
  using release = mkdtempDisposableSync(join(tmpdir(), 'inxt-sbom-'))
  const sbom = packageSbom(root, ['node_modules/ethers'])
  for (const [name, content] of Object.entries({
    'inxt/package.json': { name: 'inxt', version: '1.0.0', license: 'MIT' },
    'inxt/dist/sbom.cdx.json': sbom,
    'pino/package.json': { name: 'pino', version: '99.0.0' },
    'pino/esm/package.json': { type: 'module' },
    'pino/node_modules/@pinojs/redact/package.json': { name: '@pinojs/redact', version: '98.0.0' },
  })) {
    const file = join(release.path, 'node_modules', name)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, JSON.stringify(content))
  }
  assert.deepEqual(
    releaseSbom(release.path, '26.1.0').components.map(({ purl }) => purl),
    [
      sbom.components[0]!.purl,
      'pkg:npm/pino@99.0.0',
      'pkg:npm/%40pinojs/redact@98.0.0',
      'pkg:generic/node@26.1.0',
    ],
  )
})
