import assert from 'node:assert/strict'
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { before, test } from 'node:test'
import { build, type Metafile, type Plugin } from 'esbuild'
import { bundledPackages } from './bundled-packages.ts'
import { programOptions } from './program-options.ts'
import { packageSbom, releaseSbom } from './sbom.ts'

const root = programOptions.absWorkingDir
const readFromDisk = new Set<string>()
let metafile: Metafile

before(async () => {
  // The last plugin sees only the files whose content no other plugin has supplied.
  const witness: Plugin = {
    name: 'witness',
    setup: ({ onLoad }) =>
      onLoad({ filter: /node_modules/ }, ({ path }) => void readFromDisk.add(relative(root, path))),
  }
  const plugins = [...programOptions.plugins, witness]
  metafile = (await build({ ...programOptions, plugins, sourcemap: false })).metafile
})

test('the build neither rewrites nor replaces a file of a library', () => {
  const files = Object.entries(metafile.inputs).filter(([path]) => path.includes('node_modules/'))
  assert.ok(files.length > 1000)
  const used = files.flatMap(([path, { imports }]) => [
    path,
    ...imports.flatMap(one => (one.external ? [] : one.path)),
  ])
  const others = used.filter(path => !readFromDisk.has(path.replace(/ with \{.*/, '')))
  assert.deepEqual(
    others.filter(path => path !== 'deploy/source-path.js'),
    [],
  )
})

test('the generated classes of the Kubernetes client are left out', () => {
  const files = Object.values(metafile.outputs).flatMap(({ inputs }) => Object.keys(inputs))
  assert.deepEqual(
    files.filter(path => /client-node\/dist\/gen\/(models|types)\//.test(path)),
    [],
  )
})

function deliveriesOf({ components }: ReturnType<typeof packageSbom>, name: string): string[] {
  return components.filter(one => one.name === name).map(({ properties }) => properties[0]!.value)
}

test('the SBOM of the package lists what users get, and no development tool', () => {
  const sbom = packageSbom(root, bundledPackages([metafile]))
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
    releaseSbom(release.path).components.map(({ purl }) => purl),
    [sbom.components[0]!.purl, 'pkg:npm/pino@99.0.0', 'pkg:npm/%40pinojs/redact@98.0.0'],
  )
})
