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
import { writesWholeOutput } from '../client/project/plan-build.ts'
import { Project } from '../client/project/project.ts'
import { PendingBuild } from './pending-build.ts'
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

test('after Ctrl-C during the emptying, the files come back and no build starts', async t => {
  const top = await realpath(await mkdtemp(join(tmpdir(), 'inxt-emptying-')))
  t.after(() => rm(top, { recursive: true }))
  write(top, { 'dist/index.html': 'old' })
  const publication = `
    import fs from 'node:fs'
    import { syncBuiltinESMExports } from 'node:module'
    import { Project } from '${import.meta.resolve('../client/project/project.ts')}'
    import { runBuild } from '${import.meta.resolve('./run-build.ts')}'
    const { renameSync } = fs
    fs.renameSync = (from, to) => {
      renameSync(from, to)
      if (to.endsWith('before/index.html')) process.kill(process.pid, 'SIGINT')
    }
    syncBuiltinESMExports()
    await runBuild(await Project.open('.'), 'touch started', { folder: 'dist' })`
  const env = { ...process.env, XDG_CACHE_HOME: top }
  const child = spawn(process.execPath, ['--input-type=module', '-e', publication], { cwd: top, env })
  assert.deepEqual(await once(child, 'close'), [null, 'SIGINT'])
  assert.deepEqual(
    (await readdir(top, { recursive: true })).filter(path => !path.startsWith('inxt')),
    ['dist', 'dist/index.html'],
  )
})

test('only a command that runs nothing but Hugo is known to write the whole output', async t => {
  const top = await realpath(await mkdtemp(join(tmpdir(), 'inxt-whole-')))
  t.after(() => rm(top, { recursive: true }))
  const scripts = { build: 'rimraf public && hugo --minify', all: 'hugo && make pdf', pdf: 'make pdf' }
  write(top, { 'hugo.toml': 'title = "Shop"', 'package.json': JSON.stringify({ scripts }) })
  const project = await Project.open(top)
  const whole = ['hugo', 'cd "site" && hugo --gc;', 'npm ci && npm run build']
  const others = ['make', 'sh build.sh', 'hugo && make pdf', 'hugo\nmake pdf', 'npm run all']
  others.push('make pdf && hugo', 'npm run pdf && hugo', 'rm -rf public')
  assert.deepEqual(
    [...whole, ...others].filter(command => writesWholeOutput(project, command)),
    whole,
  )
})

test('a complete build is undone unless its version is published, also after Ctrl-C', async t => {
  const top = await realpath(await mkdtemp(join(tmpdir(), 'inxt-pending-')))
  t.after(() => rm(top, { recursive: true }))
  t.mock.property(process, 'env', { ...process.env, XDG_CACHE_HOME: top })
  const publication = `
    import { Project } from '${import.meta.resolve('../client/project/project.ts')}'
    import { PendingBuild } from '${import.meta.resolve('./pending-build.ts')}'
    import { runBuild } from '${import.meta.resolve('./run-build.ts')}'
    await runBuild(await Project.open('.'), 'mkdir www && touch www/old', { folder: 'www' })
    await runBuild(await Project.open('.'), 'touch www/new', { folder: 'www', pending: new PendingBuild() })
    process.stdin.resume()
    console.log('uploading')`
  const child = spawn(process.execPath, ['--input-type=module', '-e', publication], {
    cwd: top,
    env: process.env,
  })
  await once(child.stdout, 'data')
  const folder = join(top, 'www')
  assert.deepEqual(await readdir(folder), ['new'])
  child.kill('SIGINT')
  assert.deepEqual(await once(child, 'close'), [null, 'SIGINT'])
  assert.deepEqual(await readdir(folder), ['old'])
  for (const [isPublished, expected] of [
    [false, 'old'],
    [true, 'new'],
  ] as const) {
    {
      await using pending = new PendingBuild()
      await runBuild(await Project.open(top), 'touch www/new', { folder, pending })
      if (isPublished) await pending.settle('keep')
    }
    assert.deepEqual(await readdir(folder), [expected])
  }
})

test('the output of a build for staging or a preview is not published for production', async t => {
  const top = await realpath(await mkdtemp(join(tmpdir(), 'inxt-staging-')))
  t.after(() => rm(top, { recursive: true }))
  t.mock.property(process, 'env', { ...process.env, XDG_CACHE_HOME: top })
  write(top, { 'netlify.toml': '[build]\npublish = "www"\n[context.staging.environment]\nAPI = "stage"' })
  await runBuild(await Project.open(top, { env: 'staging' }), 'mkdir www && echo $API > www/index.html')
  await assert.rejects((await Project.open(top)).site(), /was built for the environment staging/)
  await (await Project.open(top, { env: 'staging' })).site()
  await runBuild(
    await Project.open(top, { isPreview: true }),
    'mkdir -p www && echo $CONTEXT > www/index.html',
  )
  await assert.rejects((await Project.open(top)).site(), /was built for the environment previews/)
  await (await Project.open(top, { isPreview: true })).site()
  write(top, { 'www/index.html': 'built by hand' })
  await (await Project.open(top)).site()
})

test('the build of Jekyll creates nothing in the project, where its server would notice it', async t => {
  const top = await realpath(await mkdtemp(join(tmpdir(), 'inxt-jekyll-')))
  t.after(() => rm(top, { recursive: true }))
  t.mock.property(process, 'env', { ...process.env, XDG_CACHE_HOME: top })
  const site = join(top, 'site')
  write(site, { '_config.yml': 'title: Shop', Gemfile: '', '_site/index.html': 'old' })
  await mkdir(join(top, 'node_modules/.bin'), { recursive: true })
  const jekyll =
    '#!/bin/sh\nmkdir -p _site; ls -A > ../seen; cat "$(echo "$3" | cut -d, -f2)" > _site/index.html'
  await writeFile(join(top, 'node_modules/.bin/jekyll'), jekyll, { mode: 0o755 })
  const url = 'https://shop.example'
  await runBuild(await Project.open(site, { url }), 'jekyll build', { at: { url, siteUrl: url } })
  assert.deepEqual((await readFile(join(top, 'seen'), 'utf8')).trim().split('\n').sort(), [
    'Gemfile',
    '_config.yml',
    '_site',
  ])
  assert.equal(JSON.parse(await readFile(join(site, '_site/index.html'), 'utf8')).url, url)
})
