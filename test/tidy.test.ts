// Checks the rules of docs/architecture.md on every file. Biome checks default exports and barrel files (biome.json).

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { basename, dirname, join, normalize } from 'node:path'
import { describe, test } from 'node:test'
import pinnedPackages from '../base/io/pinned-packages.json' with { type: 'json' }
import { features } from '../features/index.ts'
import { inLayer } from './feature-layers.ts'
import { incompleteEntries, lockFiles, packagesToPin } from './lock.ts'

const root = join(import.meta.dirname, '..')
const tracked = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard'], {
  cwd: root,
  encoding: 'utf8',
})
  .split('\n')
  .filter(Boolean)
const sources = tracked
  .filter(path => /\.(tsx?|mjs|sol)$/.test(path))
  .map(path => {
    const text = readFileSync(join(root, path), 'utf8')
    return {
      path,
      text,
      lines: text.split('\n'),
      folder: path.split('/')[0]!,
      isTest: /\.(test|bench)\.ts$/.test(path),
    }
  })

const coreFolders = ['resolver', 'edge', 'content', 'overlay', 'registry-contract']
const parts = ['base', 'config', ...coreFolders, 'services']
/** The folders that each folder may import besides itself; `edge/sites` allows only that part of `edge`. */
const mayImport: Record<string, readonly string[]> = {
  base: [],
  config: ['base', 'migrations/settings-file.ts'],
  resolver: ['base'],
  edge: ['base'],
  content: ['base'],
  overlay: ['base'],
  'registry-contract': ['base'],
  services: parts,
  sim: ['base', 'config', 'overlay', 'resolver', 'content', 'registry-contract', 'services'],
  migrations: parts,
  daemon: [...parts, 'migrations', 'client/checks'],
  'local-resolver': [...parts, 'daemon', 'client/checks'],
  client: [
    'base',
    'config',
    'content',
    'edge/cache/assets.ts',
    'edge/cache/miss-reason.ts',
    'edge/cache/purge-request.ts',
    'edge/rules/check-rule.ts',
    'edge/rules/password-cookie.ts',
    'edge/rules/protection-level.ts',
    'edge/rules/query-matcher.ts',
    'edge/rules/rule-mistake.ts',
    'edge/rules/site-rule.ts',
    'edge/rules/encoded-rule.ts',
    'edge/sites',
    'overlay',
    'registry-contract',
    'resolver',
    'services/domains/domain-history.ts',
    'services/health/io/probe-server.ts',
    'services/content/io/agreed-version.ts',
    'services/io',
  ],
  cli: [...parts, 'migrations', 'daemon', 'local-resolver', 'client', 'dashboard/server'],
  'dashboard/overviews': [...parts, 'client'],
  'dashboard/page': [
    'base',
    'client',
    'dashboard/overviews',
    'edge/rules/site-rule.ts',
    'registry-contract/names/name-expiry.ts',
    'registry-contract/signed/noted-versions.ts',
  ],
  'dashboard/server': [...parts, 'daemon', 'client', 'dashboard/overviews'],
}
const belowServices = ['base', 'config', ...coreFolders]
const sharedServices = ['access', 'chain', 'content', 'health', 'io']
const servicesUsedBy: Record<string, readonly string[]> = {
  backups: ['domains', 'key-value'],
  certificates: ['domains'],
  monitoring: ['backups', 'domains', 'names', 'usage'],
  partners: ['backups'],
  privacy: ['function-files'],
  recovery: ['backups', 'domains', 'partners', 'team'],
  secrets: ['function-files', 'key-value'],
  selection: ['reputation'],
  'smoke-test': ['function-files', 'key-value', 'secrets'],
  'features/functions': ['features/stores', 'function-files', 'key-value', 'secrets'],
  'features/ipfs': ['gateway'],
  'features/partners': ['backups', 'domains', 'notifications', 'partners'],
  'features/stores': ['key-value'],
}
/** Routes, shared types and their texts, which the services and the folders above them may import. */
const isApi = (path: string): boolean =>
  /^((services|features)\/[^/]+|local-resolver)\/api(\.ts$|\/)/.test(path)
const featureOf = (path: string) => /^features\/([^/]+)\//.exec(path)?.[1]
const isFeatureList = (path: string): boolean => /^features\/[^/]+$/.test(path)
const typeImports = /^import type \{[^}]*\} from '.*'$/gm
const relativeImports = /(?:from|import)\s*\(?\s*'(\.{1,2}\/[^']+)'/g
/** The page imports types from the table of operations, and no code. */
const operationTypes =
  /^import type \{[^}]*\} from '[./]+(dashboard\/)?server\/operations\/all-operations\.ts'$/m

/** Fails with all errors of a rule at once, as `file:line what`. */
function expectNone(problems: string[]): void {
  assert.equal(problems.length, 0, `\n${problems.join('\n')}`)
}

function importsOf(path: string, code: string): string[] {
  return Array.from(code.matchAll(relativeImports), ([, target]) => normalize(join(dirname(path), target!)))
}

function linesMatching(pattern: RegExp, what: string, files: typeof sources): string[] {
  return files.flatMap(({ path, lines }) =>
    lines.flatMap((line, i) =>
      pattern.test(line) && !/^\s*(\/\/|\*|\/\*)/.test(line) ? [`${path}:${i + 1} ${what}`] : [],
    ),
  )
}

describe('rules of the source', () => {
  test('folders import only what the table allows', () => {
    const findings: string[] = []
    for (const { path, text } of sources) {
      const [folder, allowed] =
        Object.entries(mayImport).find(([one]) => inLayer(path).startsWith(`${one}/`)) ?? []
      if (allowed === undefined) continue
      const code = folder === 'dashboard/page' ? text.replace(operationTypes, '') : text
      for (const other of importsOf(path, code)) {
        const isAllowed = [folder, ...allowed].some(start => `${inLayer(other)}/`.startsWith(`${start}/`))
        const isPublic = other === 'package.json' || (isApi(other) && !belowServices.includes(folder!))
        const isOwn =
          ['client', 'sim'].includes(folder!) &&
          featureOf(other) !== undefined &&
          inLayer(other).startsWith('services/')
        const isLayerless = featureOf(other) !== undefined && inLayer(other) === other
        const isListed = isFeatureList(other) && !['base', ...coreFolders].includes(folder!)
        if (!isAllowed && !isPublic && !isOwn && !isLayerless && !isListed)
          findings.push(`${path} imports ${other}`)
      }
    }
    expectNone(findings)
  })

  test('a feature is imported only by the lists in features/, and by the features that need it', () => {
    const findings = sources
      .filter(
        ({ path, folder, isTest }) =>
          !isTest && !['test', 'loadtests', 'sim'].includes(folder) && !isFeatureList(path),
      )
      .flatMap(({ path, text }) => {
        const own = featureOf(path)
        const allowed = [undefined, own, ...(features[own ?? '']?.needs ?? [])]
        return importsOf(path, text)
          .filter(other => !allowed.includes(featureOf(other)))
          .map(other => `${path} imports ${other}`)
      })
    expectNone(findings)
  })

  test('the API of a feature imports only base, other APIs, and core files that need only base', () => {
    const definitions = sources
      .filter(({ folder }) => coreFolders.includes(folder))
      .filter(({ path, text }) => importsOf(path, text).every(other => other.startsWith('base/')))
      .map(({ path }) => path)
      .filter(path => !path.includes('/io/'))
    const findings = sources
      .filter(({ path, isTest }) => isApi(path) && !isTest)
      .flatMap(({ path, text }) =>
        importsOf(path, text)
          .filter(other => !isApi(other) && !other.startsWith('base/') && !definitions.includes(other))
          .map(other => `${path} imports ${other}`),
      )
    expectNone(findings)
  })

  test('a service runs only the code of shared services, and of those that the table names', () => {
    const serviceOf = (path: string) =>
      /^(services|features)\/[^/]+(?=\/)/.exec(path)?.[0].replace('services/', '')
    const findings = sources.flatMap(({ path, text }) => {
      if (!inLayer(path).startsWith('services/')) return []
      const own = serviceOf(path)
      const allowed = [undefined, own, ...sharedServices, ...(servicesUsedBy[own ?? ''] ?? [])]
      return importsOf(path, text.replace(typeImports, ''))
        .filter(other => !isApi(other) && !allowed.includes(serviceOf(other)))
        .map(other => `${path} imports ${other}`)
    })
    expectNone(findings)
  })

  test('clocks, randomness, sockets, files and processes are used in io/ only, in the core', () => {
    const pure = sources.filter(
      ({ path, isTest }) =>
        !isTest &&
        (['base', ...coreFolders, 'services'].includes(inLayer(path).split('/')[0]!) ||
          /^local-resolver\/(api|filter|recursive)\//.test(path)) &&
        !/\/(io|privileged|earlier-releases)\//.test(path),
    )
    const clocks = 'Date\\.now|new Date\\(\\)|performance\\.now|setTimeout|setInterval|setImmediate'
    const chance = 'Math\\.random|randomBytes|getRandomValues|randomUUID'
    const world = new RegExp(`\\b(${clocks}|${chance}|process\\.)`)
    const nodeIoModules = 'fs|net|dgram|http|https|tls|child_process|worker_threads|timers|os'
    const ioModules = new RegExp(`from '(node:(${nodeIoModules})|undici|libp2p|pino|solc)\\b`)
    expectNone([
      ...linesMatching(world, 'time, chance and process are arguments outside io/', pure),
      ...linesMatching(ioModules, 'sockets, files and processes belong in io/', pure),
    ])
  })

  test('state machines and request steps are synchronous', () => {
    const files = sources.filter(
      ({ path, isTest }) =>
        !isTest &&
        /^resolver\/(wire|zone|authoritative)\/(?!io\/)|^overlay\/(membership|coordinates|pgrid)\//.test(
          path,
        ),
    )
    expectNone(linesMatching(/\basync\b|\bawait\b|\bPromise</, 'this path is synchronous', files))
  })

  test('property tests have a seed', () => {
    const unseeded = sources.filter(({ text }) => !/\bseed\b/.test(text))
    expectNone(linesMatching(/\bfc\.assert\(/, 'pass a seed', unseeded))
  })

  test('tests wait for events, not for the clock', () => {
    const tests = sources.filter(({ isTest, path }) => isTest && path !== 'test/tidy.test.ts')
    expectNone([
      ...linesMatching(/(?<!stream\.)setTimeout\(|\bsleep\(/, 'wait for the event, with a deadline', tests),
      ...linesMatching(
        /\b(test|it|describe)\.(skip|todo|only)\b/,
        'no test is skipped or narrowed in the text',
        tests,
      ),
      ...linesMatching(
        /\bdescribe\(.*\basync\b/,
        'await before the suite, so that its tests belong to it',
        tests,
      ),
    ])
  })

  test('benchmarks are in loadtests/', () => {
    expectNone(tracked.filter(path => path.endsWith('.bench.ts') && !path.startsWith('loadtests/')))
  })

  test('file names say what a file contains', () => {
    const banned = /^(utils?|helpers?|common|types?|manager|service|index|misc|shared|lib)\b/
    expectNone(
      sources
        .filter(({ path }) => banned.test(basename(path)) && !/^(migrations|features)\/index\.ts$/.test(path))
        .map(({ path }) => `${path}: name the idea`),
    )
  })

  test('files are shallow and narrow', () => {
    const errors: string[] = []
    for (const { path, lines } of sources) {
      if (path.startsWith('examples/')) continue
      if (path.replace(/^features\//, '').split('/').length - 1 > 3)
        errors.push(`${path} lies deeper than three folders`)
      lines.forEach((line, i) => {
        if (line.length > 120) errors.push(`${path}:${i + 1} is ${line.length} wide; 120 at most`)
      })
    }
    expectNone(errors)
  })

  test('a file starts with a comment of at most 15 lines', () => {
    const errors: string[] = []
    for (const { path, lines, isTest } of sources) {
      if (isTest || path.startsWith('examples/')) continue
      const start = lines[0]!.startsWith('#!') ? 1 : 0
      const length = lines.slice(start).findIndex(line => !line.startsWith('//'))
      if (length < 1 || length > 15) errors.push(`${path} opens with ${length} lines of comment`)
    }
    expectNone(errors)
  })

  test('doc comments do not begin with a pronoun', () => {
    const pronoun = /\/\*\*[\s*]+(Its?|This|These|They|Those)\b.*/g
    expectNone(
      sources.flatMap(({ path, text }) =>
        (text.match(pronoun) ?? []).map(comment => `${path}: begin with a noun or a verb: ${comment}`),
      ),
    )
  })

  test('no open tasks, machine paths or registry hosts', () => {
    const others = sources.filter(({ path }) => path !== 'test/tidy.test.ts')
    const later = new RegExp(`\\b(${['TO' + 'DO', 'FIX' + 'ME', 'XX' + 'X', 'HA' + 'CK'].join('|')})\\b`)
    expectNone([
      ...others.flatMap(({ path, lines }) =>
        lines.flatMap((line, i) => (later.test(line) ? [`${path}:${i + 1} do it or say it`] : [])),
      ),
      ...linesMatching(
        /\/(root|home)\/[a-z]|registry\.npmjs/,
        "a machine's path or a registry's host",
        others,
      ),
    ])
  })

  test('the lock files have every platform with its hashes, and name no host', () => {
    for (const file of lockFiles) {
      expectNone(incompleteEntries(file).map(path => `${path} is incomplete: npm run lock`))
      assert.ok(!readFileSync(file, 'utf8').includes('"resolved"'), `${file} names a host`)
    }
    assert.deepEqual(pinnedPackages, packagesToPin(), 'the pinned packages are outdated: npm run lock')
  })

  test('a page of documentation has one title', () => {
    const errors: string[] = []
    for (const path of tracked.filter(path => path.endsWith('.md'))) {
      const prose = readFileSync(join(root, path), 'utf8').replace(/^```[\s\S]*?^```/gm, '')
      const titles = prose.split('\n').filter(line => /^# /.test(line)).length
      if (titles !== 1) errors.push(`${path} has ${titles} titles`)
    }
    expectNone(errors)
  })
})
