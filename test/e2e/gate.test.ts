// The checks before going live, with real repositories on a devnet (docs/publishing/checks.md).

import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { commit, gitIn, lfsPointer, write } from '../../client/gate/testing-repository.ts'
import { filesIn } from '../../client/project/output-files.ts'
import { planPublish, publish, publishPreview } from '../../client/publish/publish-site.ts'
import { listVersions, promote, rollback } from '../../client/publish/site-versions.ts'
import { inxtPath, outputOf, ran } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { CommandPool } from './command-pool.ts'
import { shareDevnet } from './suite-devnet.ts'

// These tests play people at their laptops.
for (const name of ['CI', 'TF_BUILD', 'JENKINS_URL']) delete process.env[name]

describe('the gate', () => {
  const shared = shareDevnet('gate')
  const pool = new CommandPool()
  after(() => pool[Symbol.asyncDispose]())
  const stopped = (message: RegExp) => ({ code: 'publish/stopped', message })
  const page = (text: string) => ({ 'index.html': text })

  function siteCalled(name: string) {
    const warnings: string[] = []
    const options = {
      network: shared.network,
      site: name,
      onWarning: (text: string) => void warnings.push(text),
    }
    const folder = join(shared.folder, name)
    const clone = (to: string, ...args: string[]): string => {
      gitIn(shared.folder, ['clone', ...args, `file://${folder}`, to])
      return join(shared.folder, to)
    }
    const live = async () => (await fetchSite(shared.network.edges[0]!, `${name}.inxt`, '/')).body.toString()
    return { name, folder, options, clone, live, takeWarnings: () => warnings.splice(0).join('\n') }
  }

  function inxt(cwd: string, args: string, meanwhile = '') {
    const env = {
      PATH: process.env['PATH'],
      HOME: shared.folder,
      INXT_NETWORK: shared.data,
      MEANWHILE: meanwhile,
    }
    const words = [...args.split(' '), '--yes']
    if (meanwhile === '') return pool.run(words, { cwd, env })
    // A build writes to the streams of its process, which the pool does not capture.
    const variables = Object.entries(env).map(entry => entry.join('='))
    return ran('env', ['-i', ...variables, process.execPath, inxtPath, ...words], { cwd })
  }

  test('a private file stops every kind of publication, until it is allowed or live', async () => {
    const { name, folder, options, takeWarnings } = siteCalled('gate-club')
    commit(folder, { ...page('club'), '.gitignore': '*.sql', 'a.sql': 'members', 'a.png': lfsPointer })
    for (const run of [publish, publishPreview, planPublish])
      await assert.rejects(run(folder, name, options), stopped(/ignores: a.sql\n.*LFS.*: a.png$/))
    assert.match((await inxt(folder, `publish . ${name} --encrypt`)).stderr, /ignores: a.sql/)
    const allow = ['ignored-files:/a.sql', 'lfs-pointers']
    assert.equal((await planPublish(folder, name, { ...options, allow })).ownership, 'free')
    write(folder, { 'inxt.json': JSON.stringify({ name, folder: '.', allow }) })
    assert.match((await inxt(folder, 'publish . gate-other')).stderr, /ignores: a.sql/)
    outputOf(await inxt(folder, 'publish'), 'publish')
    write(folder, page('changed'))
    await planPublish(folder, name, options)
    assert.match(takeWarnings(), /a.sql. The same is true of the live.*\n.*a.png. The same/)
    write(folder, { 'b.sql': 'more members' })
    await assert.rejects(publish(folder, name, options), stopped(/ignores: b.sql$/))
  })

  test('the first loss of a live file stops until inxt.json says that the build is not incremental', async () => {
    const { name, folder } = siteCalled('gate-news')
    const project = { name, folder: 'dist', build: 'mkdir -p dist && cp *.html dist' }
    const start = page('<a href=old.html>')
    commit(folder, {
      'inxt.json': JSON.stringify(project),
      '.gitignore': 'dist',
      ...start,
      'old.html': 'old',
    })
    outputOf(await inxt(folder, 'publish'), 'publish')
    write(folder, { 'dist/menu.pdf': 'placed by hand' })
    outputOf(await inxt(folder, 'publish --no-build'), 'publish')
    await rm(join(folder, 'old.html'))
    commit(folder, {})
    write(folder, { 'dist/draft.html': 'never live' })
    for (const args of ['publish --dry-run', 'publish --preview', 'publish', 'publish'])
      assert.match((await inxt(folder, args)).stderr, /would lose files .*: menu.pdf\n/)
    commit(folder, { 'inxt.json': JSON.stringify({ ...project, keepOutput: false }) })
    const done = await inxt(folder, 'publish')
    assert.match(outputOf(done, 'publish'), /2 (files )?removed/)
    assert.match(done.stderr, /refers to files that the build no longer writes: old.html/)
  })

  test('an incremental build stops until it keeps its output, and loses nothing that it has written', async () => {
    const { name, folder } = siteCalled('gate-script')
    const build =
      'mkdir -p dist && (test -e stamp || touch dist/_headers) && ' +
      '(cmp -s index.html stamp || tee stamp dist/index.html < index.html)'
    const project = { name, folder: 'dist', build }
    commit(folder, { 'inxt.json': JSON.stringify(project), '.gitignore': 'dist\nstamp', ...page('Monday') })
    outputOf(await inxt(folder, 'publish'), 'publish')
    commit(folder, page('Tuesday'))
    assert.match((await inxt(folder, 'publish')).stderr, /would lose files .*: _headers\n/)
    assert.deepEqual(filesIn(join(folder, 'dist')).sort(), ['_headers', 'index.html'])
    commit(folder, { 'inxt.json': JSON.stringify({ ...project, keepOutput: true }) })
    assert.match(outputOf(await inxt(folder, 'publish'), 'publish'), /: 1 file changed \(index.html\)/)
  })

  test('a new site does not start without the rules or downloads that an incremental build has skipped', async () => {
    const { name, folder, clone } = siteCalled('gate-first')
    const project = { name, folder: 'dist', build: 'mkdir -p dist && cp index.html dist' }
    commit(folder, { 'inxt.json': JSON.stringify(project), '.gitignore': 'dist', ...page('Monday') })
    write(folder, { 'dist/_headers': '/*\n  X-Frame-Options: DENY\n' })
    assert.match((await inxt(folder, 'publish')).stderr, /would lose files .*: _headers\n/)
    await rm(join(folder, 'dist/_headers'))
    write(folder, { 'dist/menu.pdf': 'no page links to it' })
    assert.match((await inxt(folder, 'publish')).stderr, /would lose files .*: menu.pdf\n/)
    assert.match(
      outputOf(await inxt(clone('gate-clean'), 'publish'), 'publish'),
      /1 file added \(index.html\)/,
    )
  })

  test('the same files are published again, and each publication keeps its message', async () => {
    const { name, folder, options } = siteCalled('gate-words')
    const after = async (text: string, message?: string) => {
      write(folder, page(text))
      await publish(folder, name, { ...options, ...(message && { source: { message } }) })
      return (await listVersions(options)).versions.map(version => version.message ?? '-').join(' ')
    }
    assert.equal(await after('Monday', 'first'), 'first')
    assert.equal(await after('Monday', 'unchanged'), 'first')
    assert.equal(await after('Tuesday', 'second'), 'second first')
    assert.equal(await after('Monday', 'third'), 'third second first')
    assert.equal(await after('Tuesday'), '- third second first')
  })

  test('a clone without the ignored videos does not take them off the site', async () => {
    const { name, folder, options, clone, takeWarnings } = siteCalled('gate-films')
    const allowing = { ...options, allow: ['ignored-files:/video/'] }
    commit(folder, { ...page('1'), 'old.html': '', '.gitignore': 'video', 'video/a.mp4': 'a'.repeat(3e6) })
    await publish(folder, name, allowing)
    const other = clone('without-videos')
    await rm(join(other, 'old.html'))
    commit(other, page('2'))
    const lost = { ...stopped(/kept out of git: video\/a.mp4$/), hint: /add --allow leftover-files\.$/ }
    for (const run of [publish, planPublish]) await assert.rejects(run(other, name, allowing), lost)
    const { cid } = await publishPreview(other, name, allowing)
    await assert.rejects(promote({ ...allowing, repository: other, version: cid }), lost)
    await planPublish(other, name, { ...options, allow: [...allowing.allow, 'leftover-files'] })
    assert.equal(takeWarnings(), '')
    await rm(join(folder, 'video/a.mp4'))
    await publish(folder, name, allowing)
    assert.match(takeWarnings(), /kept out of git: video\/a.mp4/)
  })

  test('a commit that was rolled back does not return unnoticed', async () => {
    const { name, folder, options, live, takeWarnings } = siteCalled('gate-phone')
    const declining = { ...options, askFirst: async () => false }
    for (const text of ['good', 'private']) {
      commit(folder, page(text))
      await publish(folder, name, declining)
    }
    assert.match((await inxt(folder, `rollback ${name}`)).stdout, /the next publication brings it back/)
    commit(folder, { 'about.html': 'corrected' })
    await assert.rejects(publish(folder, name, declining), { code: 'input/declined' })
    assert.equal(await live(), 'good')
    for (const run of [() => planPublish(folder, name, declining), () => publish(folder, name, options)]) {
      await run()
      assert.match(takeWarnings(), /contains commit \w{7}, which was rolled back/)
    }
    commit(folder, page('later'))
    await publish(folder, name, declining)
  })

  test('a site keeps its start page, and may go on without one', async () => {
    const { name, folder, options, live, takeWarnings } = siteCalled('gate-shop')
    const output = join(folder, 'dist')
    write(output, { ...page('shop'), 'robots.txt': '' })
    await publish(output, name, options)
    await assert.rejects(publish(folder, name, options), stopped(/root of a project.*dist\//))
    await rm(join(output, 'index.html'))
    await assert.rejects(publish(output, name, options), stopped(/no start page/))
    const { cid } = await publishPreview(output, name, options)
    await assert.rejects(promote({ ...options, version: cid }), stopped(/no start page/))
    assert.equal(await live(), 'shop')
    write(output, page('shop'))
    await publish(folder, name, { ...options, allow: ['project-root', 'no-start-page'] })
    write(output, page('changed'))
    await planPublish(folder, name, options)
    assert.match(takeWarnings(), /root of a project.*The same is true of the live/)
  })

  test('an older commit does not replace a newer one, whatever the clone knows', async () => {
    const { name, folder, options, clone, live, takeWarnings } = siteCalled('gate-prices')
    commit(folder, page('0'))
    const stale = clone('stale')
    const lateJob = clone('late-job', '--depth=1')
    const createdAt = new Date().toISOString()
    const first = commit(folder, page('1'))
    const firstJob = clone('first-job', '--depth=1')
    await publish(firstJob, name, options)
    commit(folder, page('2'))
    const preview = { ...options, version: (await publishPreview(folder, name, options)).cid }
    const branch = clone('branch')
    commit(branch, page('draft'))
    const draft = {
      ...options,
      repository: branch,
      version: (await publishPreview(branch, name, options)).cid,
    }
    commit(folder, page('3'))
    const lastJob = clone('last-job', '--depth=1')
    await publish(lastJob, name, options)
    assert.equal(takeWarnings(), '')

    await assert.rejects(publish(firstJob, name, options), stopped(/was replaced by/))
    await assert.rejects(
      publish(stale, name, options),
      stopped(/does not contain the live commit \w+, which \S+ published/),
    )
    await assert.rejects(promote(preview), stopped(/previewed before/))
    assert.match((await inxt(folder, `promote ${name} ${preview.version}`)).stderr, /is an ancestor/)
    gitIn(branch, ['fetch'])
    await assert.rejects(promote(draft), stopped(/does not contain/))
    await planPublish(lateJob, name, options)
    const pipeline = {
      CI_COMMIT_SHA: gitIn(lateJob, ['rev-parse', 'HEAD']),
      CI_PIPELINE_CREATED_AT: createdAt,
    }
    Object.assign(process.env, pipeline)
    await assert.rejects(publish(lateJob, name, options), stopped(/was pushed or previewed before/))
    for (const variable in pipeline) delete process.env[variable]
    gitIn(folder, ['checkout', first])
    for (const run of [publish, planPublish])
      await assert.rejects(run(folder, name, options), stopped(/is an ancestor/))
    assert.equal(await live(), '3')

    for (const diverged of [folder, stale]) {
      commit(diverged, page('rewritten'))
      await assert.rejects(planPublish(diverged, name, options), stopped(/does not contain/))
    }
    gitIn(folder, ['checkout', 'main'])
    gitIn(folder, ['reset', '--hard', first])
    await planPublish(folder, name, options)
    assert.equal(takeWarnings(), '')
    await rollback(options)
    assert.equal(await live(), '1')
    await assert.rejects(publish(lastJob, name, options), stopped(/was replaced by/))
    await publish(lastJob, name, { ...options, allow: ['older-commit'] })
    outputOf(await inxt(folder, `promote ${name} ${preview.version} --allow older-commit`), 'promote')
    assert.equal(await live(), '2')
  })

  test('a slow build replaces what was published meanwhile only with a later commit', async () => {
    const { name, folder, clone, live } = siteCalled('gate-slow')
    const project = JSON.stringify({ name, folder: 'site', build: 'sh -c "$MEANWHILE"' })
    commit(folder, { 'inxt.json': project, 'site/index.html': '1' })
    const colleague = clone('colleague')
    const theirs = `cd '${colleague}' && '${process.execPath}' '${inxtPath}' publish --no-build`
    commit(folder, { 'site/index.html': '2' })
    outputOf(await inxt(folder, 'publish', theirs), 'publish')
    assert.equal(await live(), '2')
    gitIn(colleague, ['pull'])
    commit(colleague, { 'site/index.html': '3' })
    assert.match((await inxt(folder, 'publish', theirs)).stderr, /was changed during the build/)
    assert.equal(await live(), '3')
  })
})
