import assert from 'node:assert/strict'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { poll } from '../../base/io/poll.ts'
import { scanFolder } from '../../content/io/scan-folder.ts'
import { findLeftovers } from '../gate/leftover-files.ts'
import { commit, type Files, gitIn, write } from '../gate/testing-repository.ts'
import { BuildOutput, type OutputOptions } from './build-output.ts'
import { recordedEnvironment, recordFolder } from './build-record.ts'
import { filesIn } from './output-files.ts'

function newFolder(t: TestContext, parent = tmpdir()): string {
  const folder = realpathSync(mkdtempSync(join(parent, 'inxt-output-')))
  t.after(() => rmSync(folder, { recursive: true }))
  return folder
}

/** Lists of paths are separated by spaces. */
function siteWith(t: TestContext, output = 'out', options: Partial<OutputOptions> = {}) {
  const base = newFolder(t)
  const cache = newFolder(t)
  t.mock.property(process, 'env', { ...process.env, XDG_CACHE_HOME: cache })
  const folder = output.startsWith('/') ? output : join(base, output)
  const notes: string[] = []
  const put = (paths: string, text = 'new') =>
    write(folder, Object.fromEntries(paths.split(' ').map(path => [path, text])))
  const begin = async (changed: Partial<OutputOptions> = {}) => {
    const onNote = (note: string) => void notes.push(note)
    const all = { isOutput: false, isKept: false, onNote, ...options, ...changed }
    const output = new BuildOutput(folder, { ...all, base: join(base, options.base ?? '') })
    await output.prepare()
    return output
  }
  const finish = async (paths: string, text?: string) => {
    const output = await begin()
    put(paths, text)
    await output.finish()
    return output
  }
  const build = async (paths: string, text?: string) => (await finish(paths, text)).keep()
  const files = () => filesIn(folder).sort().join(' ')
  const read = (path: string) => readFileSync(join(folder, path), 'utf8')
  /** Without `built`, it inspects the folder as a publication without a build does. */
  const inspect = async (built?: BuildOutput) =>
    (await findLeftovers(folder, await scanFolder(folder, {}), built?.leftovers))[0]
  /** Returns the stashed files with this path in the output. */
  const stashedFiles = (path: string) =>
    [join(base, '.git/inxt-stash'), join(recordFolder(folder), 'stash')].flatMap(home =>
      filesIn(home).flatMap(one => (one.endsWith(`/${path}`) ? join(home, one) : [])),
    )
  const stashed = (path: string) =>
    stashedFiles(path)
      .map(file => readFileSync(file, 'utf8'))
      .sort()
  return {
    base,
    cache,
    folder,
    notes,
    put,
    begin,
    finish,
    build,
    files,
    read,
    inspect,
    stashed,
    stashedFiles,
  }
}

test('an ignored output starts empty, and nothing else in the working tree changes', async t => {
  const { base, folder, notes, put, begin, build, files, stashed, stashedFiles } = siteWith(t)
  commit(base, { '.gitignore': 'out', 'photos/a': '' })
  await build('index.html deleted/page edited')
  put('edited draft', 'by hand')
  symlinkSync('../photos', join(folder, 'link'))
  await build('index.html')
  assert.equal(files(), 'index.html')
  assert.match(notes.join(), /kept for 30 days in .*\.git\/inxt-stash\/of-out\/.*\/before: .*draft/)
  put('draft', 'another')
  const output = await begin()
  assert.deepEqual(readdirSync(folder), [])
  assert.deepEqual(readdirSync(base).sort(), ['.git', '.gitignore', 'out', 'photos'])
  put('index.html')
  await output.finish()
  await output.keep()
  assert.deepEqual(['draft', 'edited', 'deleted/page'].map(stashed), [
    ['another', 'by hand'],
    ['by hand'],
    ['new'],
  ])
  assert.equal(stashedFiles('link').length, 1)
})

test('a displaced file stays for 30 days, and one that a build has replaced for three builds', async t => {
  const { put, build, stashed, stashedFiles } = siteWith(t)
  await build('index.html report about', 'day 0')
  put('about', 'by hand')
  for (let day = 1; day <= 5; day++) await build('index.html about', `day ${day}`)
  assert.deepEqual(stashed('index.html'), ['day 2', 'day 3', 'day 4'])
  assert.deepEqual([stashed('report'), stashed('about')[0]], [['day 0'], 'by hand'])
  const age = (days: number) => {
    const old = dirname(dirname(stashedFiles('report')[0]!))
    renameSync(
      old,
      join(dirname(old), new Date(Date.now() - days * 86_400_000).toISOString().replaceAll(':', '')),
    )
  }
  age(29)
  await build('index.html about')
  assert.deepEqual(stashed('report'), ['day 0'])
  age(31)
  await build('index.html about')
  assert.deepEqual(stashed('report'), [])
})

test('a failed build leaves the folder as it was, even if it has deleted the parent', async t => {
  const { base, put, begin, files, read, stashed, inspect } = siteWith(t, 'build/html', { isOutput: true })
  put('index.html a b/c', 'old')
  const output = await begin()
  rmSync(join(base, 'build'), { recursive: true })
  put('index.html a/x b menu.pdf', 'saved meanwhile')
  await output.undo()
  assert.deepEqual([files(), read('index.html')], ['a b/c index.html', 'old'])
  for (const path of ['index.html', 'a/x', 'b', 'menu.pdf'])
    assert.deepEqual(stashed(path), ['saved meanwhile'])
  assert.equal(await inspect(), undefined)
})

test('a dry run leaves the folder as it was, which is then not mistaken for the new build', async t => {
  const { folder, put, finish, build, files, read, inspect } = siteWith(t)
  await (await finish('index.html a/b')).undo()
  assert.equal(existsSync(folder), false)
  await build('index.html monday', 'old')
  await (await finish('index.html tuesday')).undo()
  assert.deepEqual([files(), read('index.html')], ['index.html monday', 'old'])
  assert.match((await inspect())!.what, /was undone/)
  // File times lag behind the clock.
  await poll({ withinMs: 60_000, pauseMs: 5 }, async () => {
    put('index.html', 'built by hand')
    return (await inspect()) === undefined
  })
  assert.equal(await inspect(), undefined)
})

test('an output that a dry run has only reproduced can be published without a build', async t => {
  const { put, finish, inspect } = siteWith(t, 'out', { isOutput: true })
  put('index.html about')
  await (await finish('index.html about')).undo()
  assert.equal(await inspect(), undefined)
  await (await finish('index.html')).undo()
  assert.match((await inspect())!.what, /was undone/)
})

test('killed builds lose nothing, and their output is not published', async t => {
  const { put, begin, files, read, inspect, stashed } = siteWith(t, 'out', { isOutput: true })
  put('index.html menu.pdf', 'old')
  await begin()
  put('index.html', 'half')
  assert.match((await inspect())!.what, /has not finished/)
  await begin()
  put('menu.pdf', 'placed since')
  await (await begin()).undo()
  assert.equal(files(), 'index.html menu.pdf')
  assert.deepEqual(['index.html', 'menu.pdf'].map(read), ['old', 'old'])
  assert.deepEqual(['index.html', 'menu.pdf'].map(stashed), [['half'], ['placed since']])
})

test('the half-built pages of a killed build are not published', async t => {
  const { put, begin, build, files } = siteWith(t)
  await build('index.html about')
  await begin()
  put('index.html about news', 'half')
  await build('index.html about')
  assert.equal(files(), 'about index.html')
})

test('a reference to a removed file causes a warning', async t => {
  const rows: [removed: string, written: Files, warns: boolean][] = [
    ['main.js', { 'index.html': '<script type=module src="/main.js?2"></script>' }, true],
    ['js/cart.js', { 'js/main.js': 'import "./cart.js"' }, true],
    ['assets/a-3f9a1c7e.js', { 'assets/main.js': 'load(["assets/a-3f9a1c7e.js"])' }, true],
    ['img/ü.png', { 'css/a.css': 'a{background:url(../img/%C3%BC.png)}' }, true],
    ['a.webp', { 'a/index.html': '<img srcset="b.webp 1x, https://shop.example/a.webp 2x">' }, true],
    ['a.png', { 'a/b.html': '<base href="/"><img src=a.png>' }, true],
    ['main.js', { 'index.html': '<script src=main.js></script>', _redirects: '/* /index.html 200' }, true],
    ['about/index.html', { 'index.html': '<a href=/about/>' }, true],
    ['about.html', { 'index.html': '<a href="about#team">' }, true],
    ['about.html', { 'index.html': '<a href=/about>', _redirects: '/about /' }, false],
    ['about.html', { 'index.html': '<a href=/about>', 'about/index.html': '' }, false],
    ['about.html', { 'index.html': '<p class="about">', 'a.js': 'show("about")' }, false],
    ['old/main.js', { 'index.html': '<script src=main.js></script>', 'main.js': '' }, false],
    ['index.html', { 'about.html': '<a href=/><a href=index.html>' }, false],
    ['a.js.map', { 'a.js': '//# sourceMappingURL=a.js.map' }, false],
    ['a.png', { 'index.html': '<a href="%"><img src="http://[/a.png">' }, false],
  ]
  for (const [removed, written, warns] of rows)
    await t.test(`${removed}: ${Object.values(written).join(' ')}`, async t => {
      const { folder, begin, build, files, inspect } = siteWith(t)
      await build(removed)
      const output = await begin()
      write(folder, written)
      await output.finish()
      const flaw = await inspect(output)
      assert.deepEqual(flaw && [flaw.paths, flaw.isWarning], warns ? [[removed], true] : undefined)
      await output.undo()
      assert.equal(files(), removed)
    })
})

test('a build that may be incremental loses what it has skipped, unless a commit has deleted the original', async t => {
  const { base, folder, put, build, finish } = siteWith(t, 'out', { mayBeIncremental: true })
  const copied = ['withdrawn.html', 'edited.html', '_headers']
  commit(base, { '.gitignore': 'out', ...Object.fromEntries(copied.map(name => [`src/${name}`, name])) })
  await build('index.html edited.html menu.pdf assets/index-3f9a1c7e.js assets/cart-3f9a1c7e.js')
  for (const name of ['withdrawn.html', '_headers']) put(name, name)
  rmSync(join(base, 'src'), { recursive: true })
  commit(base, { 'static/_headers': '_headers' })
  const { leftovers } = await finish('index.html', '<script src=/assets/cart-3f9a1c7e.js></script>')
  const [ifLive, always] = await findLeftovers(folder, await scanFolder(folder, {}), leftovers)
  assert.deepEqual(
    [ifLive?.isLoss, ifLive?.paths?.toSorted()],
    [true, ['_headers', 'edited.html', 'menu.pdf']],
  )
  assert.deepEqual(
    [always?.isLoss, always?.isCertain, always?.paths],
    [true, true, ['assets/cart-3f9a1c7e.js']],
  )
})

test('a build that writes nothing asks at once, and a merge leaves the old files beside the new ones', async t => {
  const { begin, build, finish, files, read, inspect } = siteWith(t, 'out', { mayBeIncremental: true })
  await build('index.html _headers', 'old')
  const idle = await begin()
  await assert.rejects(idle.finish(), { code: 'publish/stopped', hint: /"keepOutput": true/ })
  await idle.merge()
  await (await finish('index.html')).merge()
  assert.deepEqual([files(), read('index.html'), read('_headers')], ['_headers index.html', 'new', 'old'])
  const kept = await begin({ isKept: true, mayBeIncremental: false })
  await kept.finish()
  assert.equal(await inspect(kept), undefined)
})

for (const end of ['undone', 'killed'])
  test(`a kept output stops while it has older files than a build wrote that was ${end}`, async t => {
    const { put, begin, build, finish, inspect } = siteWith(t, 'out', { mayBeIncremental: true })
    await build('index.html about.html', 'old')
    const first = await finish('index.html')
    if (end === 'undone') await first.undo()
    await (await finish('about.html')).merge()
    for (const expected of [['index.html'], undefined]) {
      const kept = await begin({ isKept: true, mayBeIncremental: false })
      if (expected === undefined) put('index.html')
      await kept.finish()
      assert.deepEqual((await inspect(kept))?.paths, expected)
      await kept.undo()
    }
  })

test('the check knows the files of an undone build, which a cache may still describe', async t => {
  const { put, begin, finish, inspect } = siteWith(t, 'out', { mayBeIncremental: true })
  const first = await begin()
  put('index.html main.js')
  await first.undo()
  for (let attempt = 0; attempt < 2; attempt++) {
    const output = await finish('index.html')
    assert.deepEqual((await inspect(output))?.paths, ['main.js'])
    await output.undo()
  }
})

test('the check needs no writable cache', async t => {
  const { base, cache, put, finish, inspect } = siteWith(t, 'out', { isOutput: true })
  write(cache, { inxt: 'not a folder' })
  commit(base, {})
  put('main.js')
  const output = await finish('index.html', '<script src=main.js></script>')
  assert.ok((await inspect(output))?.paths?.includes('main.js'))
})

test('an output that is kept is neither emptied nor restored', async t => {
  const { build, finish, files, read } = siteWith(t, 'out', { isOutput: true, isKept: true })
  await build('index.html main.js', 'old')
  await (await finish('index.html')).undo()
  assert.deepEqual([files(), read('index.html')], ['index.html main.js', 'new'])
})

for (const [kind, output, args] of [
  ['work tree', 'out', 'worktree add --detach out'],
  ['submodule', 'out', '-c protocol.file.allow=always submodule add --force ./ out'],
  ['clone beside the project', 'pages', 'clone . ../pages'],
] as const)
  test(`what a ${kind} tracks is never displaced, and is as before after a dry run`, async t => {
    const project = output === 'out' ? '' : 'site'
    const { base, folder, notes, put, begin, build, files } = siteWith(t, output, {
      base: project,
      isOutput: true,
    })
    commit(join(base, project), { '.gitignore': 'out' })
    gitIn(join(base, project), args.split(' '))
    commit(folder, { ' CNAME': 'www.example.org', 'index.html': 'old', 'deleted.html': 'old' })
    put('untracked')
    const dryRun = await begin()
    assert.equal(gitIn(folder, ['status', '--porcelain']), '')
    rmSync(join(folder, ' CNAME'))
    put('index.html news.html', 'from the dry run')
    await dryRun.finish()
    await dryRun.undo()
    assert.equal(gitIn(folder, ['status', '--porcelain']), '?? untracked')
    await build('index.html', 'newer')
    assert.equal(files(), ' CNAME .gitignore deleted.html index.html')
    assert.match(notes.at(-1)!, /stay in the site until you remove them: deleted.html$/)
  })

test('an output on another file system is emptied and restored', {
  skip: !existsSync('/dev/shm'),
}, async t => {
  const { put, begin, files, read } = siteWith(t, newFolder(t, '/dev/shm'), { isOutput: true })
  put('a/b', 'old')
  const output = await begin()
  assert.equal(files(), '')
  await output.undo()
  assert.deepEqual([files(), read('a/b')], ['a/b', 'old'])
})

test('links and the environment of a build survive a move to another file system', {
  skip: !existsSync('/dev/shm'),
}, async t => {
  const { folder, put, begin, files } = siteWith(t, newFolder(t, '/dev/shm'), { isOutput: true })
  const preview = await begin({ env: 'previews' })
  put('index.html 1.0/index.html')
  symlinkSync('1.0', join(folder, 'latest'))
  symlinkSync('missing', join(folder, 'broken'))
  await preview.finish()
  await preview.keep()
  for (let attempt = 0; attempt < 3; attempt++) await (await begin()).undo()
  assert.equal(files(), '1.0/index.html broken index.html latest')
  assert.deepEqual(
    [readlinkSync(join(folder, 'latest')), await recordedEnvironment(folder)],
    ['1.0', 'previews'],
  )
})

test('a tracked link to a folder stays, and comes back if a failed build has removed it', async t => {
  const { base, folder, put, begin } = siteWith(t, 'out', { isOutput: true })
  put('1.0/index.html')
  symlinkSync('1.0', join(folder, 'latest'))
  commit(base, {})
  const output = await begin()
  rmSync(folder, { recursive: true })
  mkdirSync(folder)
  await output.undo()
  assert.equal(gitIn(base, ['status', '--porcelain']), '')
})

for (const isOutput of [true, false])
  test(`an old untracked file stops ${isOutput ? 'a known' : 'any'} committed output`, async t => {
    const { base, put, finish, files, inspect } = siteWith(t, 'docs', { isOutput })
    put('index.html', 'old')
    commit(base, { '.gitignore': '*.mp4' })
    put('draft.html news.html film.mp4', 'from a killed preview')
    const output = await finish('index.html news.html')
    const flaw = await inspect(output)
    assert.deepEqual([flaw?.paths, flaw?.isWarning], [['draft.html'], undefined])
    await output.undo()
    assert.equal(files(), 'draft.html film.mp4 index.html news.html')
  })

test('what a killed build has left is not published after the next build has failed', async t => {
  const { put, begin, inspect } = siteWith(t)
  await begin()
  put('draft.html')
  assert.match((await inspect())!.what, /has not finished/)
  await (await begin()).undo()
  assert.match((await inspect())!.what, /was undone/)
})

for (const [output, isTracked] of [
  ['.', false],
  ['site', false],
  ['site', true],
] as const)
  test(`${isTracked ? 'tracked' : 'untracked'} sources in "${output}" stay`, async t => {
    const { base, put, build, finish, files, inspect } = siteWith(t, output)
    put('index.html')
    if (isTracked) commit(base, {})
    put('uncommitted')
    await build('style.css')
    assert.equal(await inspect(await finish('style.css', 'newer')), undefined)
    assert.equal(files(), 'index.html style.css uncommitted')
  })

for (const ignored of ['out', 'other'])
  test(`tracked files stay in an output, but the page of a preview does not, if git ignores "${ignored}"`, async t => {
    const { base, put, build, files } = siteWith(t, 'out', { isOutput: true })
    put('CNAME')
    commit(base, {})
    commit(base, { '.gitignore': ignored })
    await build('index.html deal')
    await build('index.html')
    assert.equal(files(), 'CNAME index.html')
  })

test('an output around the project costs the project nothing', async t => {
  const { base, folder, build } = siteWith(t, '.', { base: 'src' })
  write(base, { 'src/post.md': '' })
  await build('index.html')
  assert.deepEqual(filesIn(folder).sort(), ['index.html', 'src/post.md'])
})

test('sources stay in a project that the repository around it ignores', async t => {
  const { base, put, build, files } = siteWith(t, 'shop/site', { base: 'shop' })
  commit(base, { '.gitignore': 'shop' })
  put('index.html')
  await build('style.css')
  assert.equal(files(), 'index.html style.css')
})

test('a framework finds no output folder, because Gatsby would trust its cache if it found one', async t => {
  const { folder, begin, build, files } = siteWith(t, 'public', { isOutput: true, isRemovable: true })
  await build('index.html')
  const output = await begin()
  assert.equal(existsSync(folder), false)
  await output.undo()
  assert.equal(files(), 'index.html')
})
