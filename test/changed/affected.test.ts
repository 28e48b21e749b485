import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { root, testFiles } from '../groups.ts'
import { affectedTests, dependentsOf, readDependents } from './affected.ts'
import { changedSince, projectFiles } from './changed-files.ts'
import { declaredInputs, isModule } from './inputs.ts'

describe('the tests that a change can affect', () => {
  const modules = {
    'dns/wire.ts': "import type { Site } from '../web/site.ts'\nexport { text } from './text.ts'",
    'dns/wire.test.ts': "import { type Name } from './wire.ts'\nimport './deleted.ts'",
    'dns/text.ts': "import './wire.ts'\nconst load = () => import('./lazy.ts')",
    'dns/zones.test.ts': "readdirSync(join(import.meta.dirname, 'zones'))",
    'web/site.ts': "new Worker(new URL('./thread.ts', import.meta.url))\ncreateRequire(import.meta.url)('a')",
    'web/thread.ts': "import table from './table.json' with { type: 'json' }",
    'web/site.test.ts': "import './site.ts'\nconst page = join(projectRoot, 'docs', 'web.md')",
    'web/program.test.ts': '// Test inputs: dns/text.ts web/pages\nspawn(join(import.meta.dirname, name))',
    'test/run.ts': "import './report.ts'",
    'test/scan.ts': "export const top = join(import.meta.dirname, '..')",
    'test/scan.test.ts': "import './scan.ts'",
    'test/some.test.ts': 'readFileSync(join(import.meta.dirname, name))',
  }
  const tests = Object.keys(modules).filter(path => path.endsWith('.test.ts'))
  const dependents = dependentsOf(Object.entries(modules))
  const inDoubt = ['test/scan.test.ts', 'test/some.test.ts']

  for (const [path, expected] of Object.entries({
    'dns/wire.test.ts': ['dns/wire.test.ts'],
    'dns/lazy.ts': ['dns/wire.test.ts', 'web/program.test.ts'],
    'dns/deleted.ts': ['dns/wire.test.ts'],
    'dns/zones/signed/a.zone': ['dns/zones.test.ts'],
    'dns/zones/a.test.ts': [],
    'web/site.ts': ['web/site.test.ts'],
    'web/table.json': ['web/site.test.ts'],
    'web/pages/index.html': ['web/program.test.ts'],
    'docs/web.md': ['web/site.test.ts'],
    'web/unused.ts': [],
  }))
    test(`${path} affects ${[...expected, 'those in doubt'].join(', ')}`, () => {
      assert.deepEqual(affectedTests(tests, [path], dependents), [...expected, ...inDoubt])
    })

  test('the packages, the runner, and a file that no module names affect all', () => {
    for (const path of ['package.json', 'package-lock.json', 'test/report.ts', 'dns/zones-2/a.zone'])
      assert.deepEqual(affectedTests(tests, [path], dependents), tests, path)
  })

  test('without a change, none runs', () => assert.deepEqual(affectedTests(tests, [], dependents), []))
})

test('committed, staged, modified, new, renamed and deleted files are changes', t => {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-changed-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args], { cwd: folder })
  const write = (name: string, text = name) => writeFileSync(join(folder, name), text)
  const commit = (): void => {
    git('add', '.')
    git('commit', '--quiet', '--no-gpg-sign', '--message=a')
  }
  git('init', '--quiet', '--initial-branch=main')
  for (const name of ['same', 'modified', 'deleted', 'old']) write(name)
  write('.gitignore', 'ignored')
  commit()
  write('committed')
  commit()
  assert.deepEqual(changedSince(folder, 'HEAD'), [])
  write('staged')
  renameSync(join(folder, 'old'), join(folder, 'renamed'))
  git('add', '.')
  for (const name of ['modified', 'new ü', 'ignored']) write(name, 'other')
  rmSync(join(folder, 'deleted'))
  const uncommitted = ['deleted', 'modified', 'new ü', 'old', 'renamed', 'staged']
  assert.deepEqual(changedSince(folder, 'HEAD').sort(), uncommitted)
  assert.deepEqual(changedSince(folder, 'HEAD~').sort(), ['committed', ...uncommitted])
  assert.throws(() => changedSince(folder, 'nothing'), /bad revision 'nothing'/)
})

describe('in this project', () => {
  test('declared inputs exist', () => {
    const declared = projectFiles(root)
      .filter(path => isModule(path) && existsSync(join(root, path)))
      .flatMap(path => declaredInputs(readFileSync(join(root, path), 'utf8')) ?? [])
    assert.deepEqual(
      declared.filter(path => !existsSync(join(root, path))),
      [],
    )
  })

  test('the program affects the tests that start it, and no widely imported module is in doubt', () => {
    const dependents = readDependents(root)
    const tests = testFiles()
    for (const path of ['daemon/workers/worker-thread.ts', 'dashboard/page/main.css', 'native/udp.cc']) {
      const affected = affectedTests(tests, [path], dependents)
      assert.ok(affected.includes('test/e2e/three-uses.test.ts') && affected.length < tests.length, path)
    }
    const inDoubt = affectedTests(tests, ['unused.ts'], dependents)
    assert.ok(
      inDoubt.length < tests.length / 20,
      `Declare the inputs of what these import:\n${inDoubt.join('\n')}`,
    )
  })
})
