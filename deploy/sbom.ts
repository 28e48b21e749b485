// Software bills of materials, in CycloneDX 1.6. `npm sbom` cannot tell bundled libraries from development tools.

import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Fields of a package.json, or of an entry in package-lock.json. */
interface Package {
  readonly name?: string
  readonly version: string
  readonly license?: unknown
  readonly integrity?: string
  readonly dependencies?: Readonly<Record<string, string>>
  readonly optionalDependencies?: Readonly<Record<string, string>>
}

type Lock = Readonly<Record<string, Package>>
type Delivery = 'bundled' | 'installed' | 'on-demand'
type Component = ReturnType<typeof componentOf>

const readJson = (...path: string[]) => JSON.parse(readFileSync(join(...path), 'utf8'))

/** Lists the bundled folders, and what npm or a command installs on any platform, at the versions of the lock file. */
export function packageSbom(root: string, bundled: readonly string[]) {
  const lock: Lock = readJson(root, 'package-lock.json').packages
  const installed = installedFolders(lock)
  const onDemand = Object.keys(readJson(root, 'base/io/pinned-packages.json'))
    .map(name => `node_modules/${name}`)
    .filter(folder => !installed.includes(folder))
  for (const folder of bundled)
    if (readJson(root, folder, 'package.json').version !== lock[folder]?.version)
      throw new Error(`${folder} differs from package-lock.json: run \`npm ci\``)
  const listed = (folders: readonly string[], delivery: Delivery): Component[] =>
    folders.map(folder => componentOf(folder, lock[folder]!, delivery))
  return sbomOf(root, [
    ...listed(bundled, 'bundled'),
    ...listed(installed, 'installed'),
    ...listed(onDemand, 'on-demand'),
  ])
}

/** Lists what an assembled release contains. npm resolved its indirect dependencies without our lock file. */
export function releaseSbom(release: string, nodeVersion: string) {
  const own = 'node_modules/inxt'
  const components: Component[] = readJson(release, own, 'dist/sbom.cdx.json').components
  const installed = globSync('**/node_modules/{*,@*/*}/package.json', { cwd: release })
    .map(file => dirname(file))
    .filter(folder => folder !== own)
    .sort()
  return sbomOf(join(release, own), [
    ...components.filter(({ properties }) => properties[0]!.value === 'bundled'),
    ...installed.map(folder => componentOf(folder, readJson(release, folder, 'package.json'), 'installed')),
    {
      ...componentOf('node', { version: nodeVersion, license: 'MIT' }, 'installed'),
      purl: `pkg:generic/node@${nodeVersion}`,
    },
  ])
}

/** Follows the dependencies of the root. The lock file's `dev` flags would also admit optional peers (TypeScript). */
function installedFolders(lock: Lock): string[] {
  const resolve = (from: string, name: string): string => {
    const folder = `${from && `${from}/`}node_modules/${name}`
    if (folder in lock || from === '') return folder
    return resolve(from.slice(0, Math.max(0, from.lastIndexOf('/node_modules/'))), name)
  }
  const folders = new Set([''])
  for (const from of folders) {
    const { dependencies, optionalDependencies } = lock[from] ?? {}
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies }))
      folders.add(resolve(from, name))
  }
  return [...folders].filter(folder => folder !== '' && folder in lock).sort()
}

/** The country database names its licence as "SEE LICENSE IN FILE (CC-BY-4.0)", which is no SPDX expression. */
const spdxOf = (license: string): string => license.replace(/^SEE LICENSE IN \S+ \((.+)\)$/, '$1')

function componentOf(folder: string, entry: Package, delivery: Delivery) {
  const { name = folder.split('node_modules/').at(-1)!, version, license, integrity } = entry
  const hash = integrity?.match(/^sha512-(\S+)/)?.[1]
  return {
    type: 'library',
    'bom-ref': `${delivery}:${name}@${version}`,
    name,
    version,
    purl: `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`,
    ...(typeof license === 'string' && { licenses: [{ expression: spdxOf(license) }] }),
    ...(hash && { hashes: [{ alg: 'SHA-512', content: Buffer.from(hash, 'base64').toString('hex') }] }),
    properties: [{ name: 'inxt:delivery', value: delivery }],
  }
}

/** Omits the optional time and serial number, so that equal builds give equal files. */
function sbomOf(folder: string, components: readonly Component[]) {
  const { name, version, license } = readJson(folder, 'package.json')
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { component: { type: 'application', name, version, licenses: [{ expression: license }] } },
    components: [...new Map(components.map(one => [one['bom-ref'], one])).values()],
  }
}
