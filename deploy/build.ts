// Builds dist/, which is all that an installed package runs: the program and its libraries in a few JavaScript files,
// types, the compiled contracts, and the devnet's first site. npm calls it as `prepare`, before packing and after an
// installation from git.
//
// Node.js does not strip types from files under node_modules, so a package cannot contain TypeScript only. Loading
// the bundles of an edge takes a quarter of the CPU time that its 1,250 single modules take.

import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { commitOf } from '../base/io/version.ts'
import { forgetBuild, isBuildCurrent, recordBuild } from '../cli/current-build.mjs'
import { compileContracts } from '../registry-contract/io/deployment/compile.ts'
import { bundlePages } from './bundle-pages.ts'
import { bundleProgram } from './bundle-program.ts'
import { bundledPackages, licenceTexts } from './bundled-packages.ts'
import { packageSbom } from './sbom.ts'

const startedAt = Date.now()
// Test inputs: examples/sites native deploy/tsconfig.json
const root = join(import.meta.dirname, '..')
// npm calls `prepare` twice for an installation from git, and again when the first `npx inxt` links a checkout.
const mayBeRepeated = process.env['npm_command'] === 'exec' || basename(root).startsWith('git-clone')
if (mayBeRepeated && isBuildCurrent()) process.exit()
const dist = join(root, 'dist')

const program = await bundleProgram()

const { page, reader } = await bundlePages()
const output = [...page.outputFiles, ...reader.outputFiles]
const files = new Map<string, Uint8Array | string>(output.map(({ path, contents }) => [path, contents]))
const add = (path: string, content: Uint8Array | string): void => void files.set(join(dist, path), content)
for (const file of program.files) add(file.fileName, file.type === 'chunk' ? file.code : file.source)
// For each import of a chunk, Node.js reads the nearest package.json, and that of the project is large.
add('shared/package.json', '{ "type": "module" }\n')
const bundled = bundledPackages(program, [page.metafile, reader.metafile])
add('LICENCES.txt', licenceTexts(root, bundled))
add('sbom.cdx.json', `${JSON.stringify(packageSbom(root, bundled), null, 2)}\n`)
add('registry-contract/artifacts.json', JSON.stringify(await compileContracts()))
for (const path of ['cli/inxt.mjs', ...globSync('examples/sites/{welcome,guestbook}/**/*.*', { cwd: root })])
  add(path, readFileSync(join(root, path)))

forgetBuild()
// Programs that run from dist/ meanwhile still find their files.
for (const [path, content] of files) {
  if (existsSync(path) && readFileSync(path).equals(Buffer.from(content))) continue
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
}
removeOldFiles()

const compiler = createRequire(import.meta.url).resolve('typescript/package.json')
const types = ['-p', join(import.meta.dirname, 'tsconfig.json')]
execFileSync(process.execPath, [join(dirname(compiler), 'bin', 'tsc'), ...types], { stdio: 'inherit' })

/** Only internal functions use types of libraries, which an installed package lacks because they are bundled. */
for (const name of globSync('**/*.d.ts', { cwd: dist })) {
  const path = join(dist, name)
  const text = readFileSync(path, 'utf8')
  const plain = text.replace(/^import (?:type )?\{ (.*) \} from '(?!node:)[^.].*';$/gm, (_, names: string) =>
    names
      .split(', ')
      .map(one => one.replace(/^type /, ''))
      // A declaration may also name a function, as in `ReturnType<typeof f>`, or members, as in `Pick<T, 'a'>`.
      .map(one => `type ${one} = any; declare const ${one}: (...input: any[]) => unknown;`)
      .join(' '),
  )
  if (plain !== text) writeFileSync(path, plain)
}

// An installation runs no script, so a package has the add-ons of both architectures.
const addOnOptions =
  { pack: ['--all'], publish: ['--all', '--require'] }[`${process.env['npm_command']}`] ?? []
execFileSync(process.execPath, [join(root, 'native', 'build.mjs'), ...addOnOptions], { stdio: 'inherit' })

// Every start in a checkout examines these files. The lock files stand for the thousands that libraries have.
const inputs = [
  ...program.inputs,
  ...Object.keys(page.metafile.inputs),
  ...Object.keys(reader.metafile.inputs),
].filter(path => !path.includes('node_modules'))
const others = globSync(
  '{deploy/*.*,registry-contract/contracts/*.sol,examples/sites/{welcome,guestbook}/**/*.*}',
  {
    cwd: root,
  },
)
const packages = ['package.json', 'package-lock.json', 'node_modules/.package-lock.json']
const sources = new Set([...inputs, ...others, ...packages])
recordBuild(
  [...sources].filter(path => existsSync(join(root, path))),
  startedAt,
  commitOf(root),
)

/**
 * A devnet that was started from an earlier build loads some files when it needs them, so in a checkout they stay for a
 * day after they were replaced.
 */
function removeOldFiles(): void {
  const listFile = join(root, 'node_modules', '.cache', 'inxt', 'replaced-files.json')
  const isPacked = ['pack', 'publish'].includes(process.env['npm_command'] ?? '')
  const before = existsSync(listFile) ? JSON.parse(readFileSync(listFile, 'utf8')) : {}
  const replacedAt: Record<string, number> = {}
  for (const name of globSync('**/*.{js,map,ts}', { cwd: dist, exclude: ['node_modules/**'] })) {
    if (files.has(join(dist, name))) continue
    const at = before[name] ?? startedAt
    if (isPacked || name.endsWith('.d.ts') || at < startedAt - 24 * 3600 * 1000) rmSync(join(dist, name))
    else replacedAt[name] = at
  }
  mkdirSync(dirname(listFile), { recursive: true })
  writeFileSync(listFile, JSON.stringify(replacedAt))
  // `npm pack --ignore-scripts` takes the folder as it is.
  const ignored = Object.keys(replacedAt).map(name => `/${name}\n`)
  writeFileSync(join(dist, '.npmignore'), ignored.join(''))
}
