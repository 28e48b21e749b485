import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readdir, readFile, realpath, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { lockOwner } from '../base/io/folder-lock.ts'
import { poll } from '../base/io/poll.ts'
import { write } from '../client/gate/testing-repository.ts'
import { recordFolder } from '../client/project/build-record.ts'
import { Project } from '../client/project/project.ts'
import { runBuild } from './run-build.ts'

test('a failed build is repeated after those of the unbuilt workspace packages that it depends on', async t => {
  const top = await realpath(await mkdtemp(join(tmpdir(), 'inxt-workspace-')))
  t.after(() => rm(top, { recursive: true }))
  const scripts = { build: 'echo $npm_package_name >> ../order && touch out.js' }
  const packages = {
    site: {
      scripts: { build: 'test -f ../theme/out.js' },
      devDependencies: { theme: '*', ready: '*' },
    },
    theme: { scripts, exports: { '.': { import: './out.js' } }, dependencies: { core: '*' } },
    core: { scripts, main: 'out', devDependencies: { theme: '*' } },
    ready: { scripts, exports: { '.': './package.json', './*': './*.js', './private': null } },
    unused: { scripts, main: 'out.js' },
  }
  for (const folder of ['.git', 'node_modules']) await mkdir(join(top, folder))
  await writeFile(join(top, 'package.json'), JSON.stringify({ workspaces: Object.keys(packages) }))
  for (const [name, manifest] of Object.entries(packages)) {
    await mkdir(join(top, name))
    await writeFile(join(top, name, 'package.json'), JSON.stringify({ name, ...manifest }))
    await symlink(join(top, name), join(top, 'node_modules', name))
  }
  const project = await Project.open(join(top, 'site'), {})
  const order = () => readFile(join(top, 'order'), 'utf8')

  await assert.rejects(runBuild(project, 'exit 1'), { code: 'build/failed' })
  await assert.rejects(order(), { code: 'ENOENT' }, "the author's own command is not repeated")
  await runBuild(project, project.build!)
  assert.equal(await order(), 'core\ntheme\n')
})

test('the build for the live site does not find the page of a preview', async t => {
  const top = await realpath(await mkdtemp(join(tmpdir(), 'inxt-preview-')))
  t.after(() => rm(top, { recursive: true }))
  t.mock.property(process, 'env', { ...process.env, XDG_CACHE_HOME: top })
  const folder = join(top, 'www')
  await runBuild(await Project.open(top, { isPreview: true }), 'mkdir www && touch www/deal.html', { folder })
  await runBuild(await Project.open(top), 'test ! -e www/deal.html && touch www/index.html', { folder })
  assert.deepEqual(await readdir(folder), ['index.html'])
})

test('a build waits until another process has finished with its output', async t => {
  const top = await realpath(await mkdtemp(join(tmpdir(), 'inxt-two-builds-')))
  t.after(() => rm(top, { recursive: true }))
  t.mock.property(process, 'env', { ...process.env, XDG_CACHE_HOME: top })
  const publication = `
    import { writeFileSync } from 'node:fs'
    import { Project } from '${import.meta.resolve('../client/project/project.ts')}'
    import { runBuild } from '${import.meta.resolve('./run-build.ts')}'
    await runBuild(await Project.open('.'), 'mkdir www', { folder: 'www' })
    process.stdin.resume().on('end', () => writeFileSync('uploaded', ''))
    console.log('built')`
  const first = spawn(process.execPath, ['--input-type=module', '-e', publication], {
    cwd: top,
    env: process.env,
  })
  t.after(() => first.kill())
  await once(first.stdout, 'data')
  t.mock.method(process.stderr, 'write', (text: string) => {
    if (text.includes(`waiting for process ${first.pid}`)) first.stdin.end()
    return true
  })
  await runBuild(await Project.open(top), 'test -e uploaded', { folder: join(top, 'www') })
})

/** Starts another process, whose build runs `script` in an output with a file that was placed by hand. */
async function startBuild(t: TestContext, script: string) {
  const top = await realpath(await mkdtemp(join(tmpdir(), 'inxt-killed-')))
  t.after(() => rm(top, { recursive: true }))
  t.mock.property(process, 'env', { ...process.env, XDG_CACHE_HOME: top })
  const folder = join(top, 'www')
  const build = async (command: string) => runBuild(await Project.open(top), command, { folder })
  write(top, { 'build.sh': script })
  const publication = `
    import { writeFileSync } from 'node:fs'
    import { Project } from '${import.meta.resolve('../client/project/project.ts')}'
    import { runBuild } from '${import.meta.resolve('./run-build.ts')}'
    const build = async command => runBuild(await Project.open('.'), command, { folder: 'www' })
    await build('mkdir www && echo old > www/index.html')
    writeFileSync('www/menu.pdf', 'by hand')
    await build('sh build.sh && true')`
  const options = { cwd: top, env: process.env, detached: true }
  const child = spawn(process.execPath, ['--input-type=module', '-e', publication], options)
  await new Promise(resolve => child.stderr.on('data', text => `${text}`.includes('begun') && resolve(0)))
  await poll({ withinMs: 60_000, pauseMs: 20 }, () => lockOwner(join(recordFolder(folder), 'build')))
  const contents = async () =>
    Promise.all((await readdir(folder)).map(async name => `${name} ${await readFile(join(folder, name))}`))
  return { top, child, build, contents }
}

const waitForGo = 'echo begun; for i in $(seq 600); do test -e go && break; sleep 0.1; done'
const overwrite = 'rm -rf www; mkdir www; echo half > www/index.html'

for (const signal of ['SIGKILL', 'SIGTERM'] as const)
  test(`a build that outlives a ${signal} cannot overwrite the files that come back`, async t => {
    const { top, child, build, contents } = await startBuild(t, `${waitForGo}; ${overwrite}`)
    const ended = once(child, 'close')
    child.kill(signal)
    await once(child, 'exit')
    t.mock.method(process.stderr, 'write', (text: string) => {
      if (text.includes('waiting for process')) write(top, { go: '' })
      return true
    })
    await assert.rejects(build('exit 1'), { code: 'build/failed' })
    write(top, { go: '' })
    await ended
    assert.deepEqual(await contents(), ['index.html old\n', 'menu.pdf by hand'])
  })

test('after Ctrl-C, the files come back when the last step of the build has ended', async t => {
  const { child, contents } = await startBuild(t, `trap 'sleep 0.1; ${overwrite}; exit' INT; ${waitForGo}`)
  process.kill(-child.pid!, 'SIGINT')
  assert.deepEqual(await once(child, 'close'), [null, 'SIGINT'])
  assert.deepEqual(await contents(), ['index.html old\n', 'menu.pdf by hand'])
})
