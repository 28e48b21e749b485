import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, readFile, realpath, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { commit } from '../gate/testing-repository.ts'
import { BuildOutput, type OutputOptions } from './build-output.ts'
import { leftoversIn } from './build-record.ts'
import { filesIn } from './output-files.ts'
import { git } from './run-git.ts'

/** Lists of paths are separated by spaces. */
async function siteWith(t: TestContext, common: Partial<OutputOptions>, output = 'out') {
  const base = await realpath(await mkdtemp(join(tmpdir(), 'inxt-output-')))
  t.after(() => rm(base, { recursive: true }))
  const cache = await mkdtemp(join(tmpdir(), 'inxt-cache-'))
  t.after(() => rm(cache, { recursive: true }))
  t.mock.property(process, 'env', { ...process.env, XDG_CACHE_HOME: cache })
  const folder = join(base, output)
  const notes: string[] = []
  const usual = { base, startsEmpty: false, hidesLeftovers: false, isWatched: false }
  let text = ''
  const write = async (paths: string) => {
    text += 'x'
    for (const path of paths.split(' ')) {
      await mkdir(dirname(join(folder, path)), { recursive: true })
      await writeFile(join(folder, path), text)
    }
  }
  const begin = async (draft?: string) => {
    const output = new BuildOutput(folder, { ...usual, ...common, draft, onNote: note => notes.push(note) })
    await output.prepare()
    return output
  }
  const build = async (paths: string, draft?: string, isComplete = true) => {
    const output = await begin(draft)
    await write(paths)
    await output.finish(isComplete)
  }
  const files = () => filesIn(folder).sort().join(' ')
  const state = async () => [
    files(),
    Object.values(await leftoversIn(folder))
      .flat()
      .sort()
      .join(' '),
  ]
  return { base, folder, notes, write, begin, build, files, state }
}

for (const startsEmpty of [true, false]) {
  const kind = startsEmpty ? 'a generator' : 'a script'

  test(`${kind}: the page of a preview is removed and named, also after a failed build`, async t => {
    const { base, build, notes, state } = await siteWith(t, { startsEmpty })
    await build('index deal/page', 'embargo')
    await build('index', undefined, false)
    assert.deepEqual(await state(), ['deal/page index', 'deal/page'])
    await build('index')
    assert.deepEqual(await readdir(base, { recursive: true }), ['out', 'out/index'])
    assert.match(notes.join(), /removed.*: deal\/page$/)
  })

  for (const repository of ['base', 'folder'] as const)
    test(`${kind}: a built file stays if it was edited, or is tracked by git in the ${repository}`, async t => {
      const site = await siteWith(t, { startsEmpty })
      await site.build('index edited tracked', 'embargo')
      await site.write('edited')
      await git(site[repository], 'init')
      await git(site.folder, 'add', 'tracked')
      await site.build('index')
      assert.deepEqual(await site.state(), ['edited index tracked', 'edited'])
      assert.equal(await git(site.folder, 'ls-files'), 'tracked')
    })

  test(`${kind}: a killed build loses no file, and its pages are reported`, async t => {
    const { write, begin, build, files, folder } = await siteWith(t, { startsEmpty })
    await write('manual')
    await begin('embargo')
    await write('deal')
    await build('index')
    assert.equal(files(), 'deal index manual')
    assert.ok((await leftoversIn(folder)).unwritten.includes('deal'))
  })

  test(`${kind}: nothing is removed from the project itself`, async t => {
    const { write, build, state } = await siteWith(t, { startsEmpty }, '.')
    await write('source')
    await build('index deal', 'embargo')
    await build('index')
    assert.deepEqual(await state(), ['deal index source', 'deal'])
  })
}

test('a generator finds an empty folder, and other files come back as leftovers', async t => {
  const { base, folder, write, begin, build, state } = await siteWith(t, { startsEmpty: true })
  await write('index files/manual ../photos/a')
  await symlink('../photos', join(folder, 'link'))
  await build('index deleted')
  const output = await begin()
  assert.deepEqual(await readdir(folder), [])
  assert.ok(existsSync(join(base, 'photos/a')))
  await write('index')
  await output.finish(true)
  assert.deepEqual(await state(), ['files/manual index link', 'files/manual link'])
})

test('an incremental script loses no file that a preview only changed, and the gate hears of those', async t => {
  const { write, build, state } = await siteWith(t, {})
  await write('manual minified')
  await build('index about contact')
  await build('about minified deal', 'embargo')
  await build('index')
  assert.deepEqual(await state(), ['about contact index manual minified', 'about minified'])
})

test('a page that its author saves during a build is not deleted', async t => {
  const { write, build, state } = await siteWith(t, {})
  await write('index.html')
  await build('style.css saved.html', 'embargo')
  await build('style.css')
  assert.deepEqual(await state(), ['index.html saved.html style.css', 'saved.html'])
})

test('the page of a preview is reported if another branch is built outside INXT', async t => {
  const { base, write, build, state } = await siteWith(t, {})
  await git(base, 'init', '--initial-branch=embargo')
  await build('index deal', 'name of the preview')
  assert.deepEqual(await state(), ['deal index', ''])
  await git(base, 'checkout', '-b', 'main')
  await write('index')
  assert.deepEqual(await state(), ['deal index', 'deal'])
})

test('the page of a branch is reported also if it was no preview, but those of main are not', async t => {
  const { base, build, state } = await siteWith(t, {})
  commit(base, { '.gitignore': 'out' })
  await build('index about')
  await git(base, 'checkout', '-b', 'embargo')
  await build('index deal')
  assert.deepEqual(await state(), ['about deal index', ''])
  await git(base, 'checkout', 'main')
  await build('index')
  assert.deepEqual(await state(), ['about deal index', 'deal'])
})

test("the drafts of Hugo's server leave the site without being deleted", async t => {
  const { folder, write, build, state } = await siteWith(t, { startsEmpty: true, hidesLeftovers: true })
  await write('index draft .well-known/key')
  await build('index')
  assert.deepEqual(await state(), ['.well-known/key index', '.well-known/key'])
  assert.equal(await readFile(join(folder, '.inxt/draft'), 'utf8'), 'x')
})
