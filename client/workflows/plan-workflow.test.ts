import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse, parseAllDocuments } from 'yaml'
import { writeWhole } from '../../base/io/file.ts'
import { Project } from '../project/project.ts'
import { type ProjectFile, withEntry } from '../project/project-file.ts'
import { planWorkflow } from './plan-workflow.ts'

/** The project is in the folder `site` of the repository. */
async function plan(service: string, files: Readonly<Record<string, string>>, file: ProjectFile = {}) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-workflow-'))
  execFileSync('git', ['init', '-qb', 'main', folder.path])
  for (const [path, text] of Object.entries(files))
    await writeWhole(join(folder.path, path), text, { folder: 0o755 })
  const project = await Project.open(join(folder.path, 'site'))
  return await planWorkflow(service, project, { productionBranch: 'main', ...file }, 'shop')
}

/** Returns the header and the jobs. */
const gitlabParts = async (files: Readonly<Record<string, string>>) =>
  parseAllDocuments((await plan('gitlab', files)).text).map(part => part.toJS())

const page = { 'site/index.html': '' }

test("a workflow installs the project's tools", async () => {
  const netlify = '[build]\ncommand = "hugo"\nenvironment = { HUGO_VERSION = "0.140.1" }'
  const cases: [Record<string, string>, RegExp][] = [
    [{ 'site/hugo.toml': '', 'site/netlify.toml': netlify }, /hugo_extended_0\.140\.1_/],
    [{ 'site/book.toml': '' }, /mdbook-v\d/],
    [{ 'site/pelicanconf.py': '' }, /pelican markdown$/],
    [{ 'site/package.json': '{ "packageManager": "pnpm@9.1.0" }' }, /corepack\n/],
    [{ 'site/package.json': '{}', 'site/pnpm-lock.yaml': "lockfileVersion: '6.0'" }, /pnpm@8\n/],
    [
      {
        'site/package.json': '{}',
        'site/pnpm-lock.yaml': '',
        'site/node_modules/.modules.yaml': 'packageManager: pnpm@9.15.0',
      },
      /pnpm@9\.15\.0\n/,
    ],
    [{ 'site/_config.yml': 'title: a' }, /gem install .*github-pages$/],
    [{ 'site/_config.yml': 'title: a', 'site/Gemfile': '' }, /\nbundle install$/],
    [{ 'site/mkdocs.yml': 'site_name: a', 'requirements.txt': 'mkdocs' }, /-r '.\/..\/requirements.txt'$/],
    [{ 'site/mkdocs.yml': 'site_name: a', 'pyproject.toml': 'mkdocs', 'uv.lock': '' }, /uv export/],
    [
      { 'site/package.json': '{}', 'package.json': '{}', 'pnpm-workspace.yaml': '', 'pnpm-lock.yaml': '' },
      /pnpm@[\d.]+\n\(cd '.\/..' && pnpm install --frozen-lockfile\)$/,
    ],
  ]
  for (const [files, expected] of cases) {
    const { path, text } = await plan('github', files)
    const { defaults, jobs } = parse(text)
    assert.deepEqual(
      [path, defaults.run['working-directory']],
      ['../.github/workflows/inxt-shop.yml', 'site'],
    )
    assert.match(jobs.preview.steps[3].run, expected)
  }
})

test('a workflow replaces no pipeline, and takes no code from the name of a branch', async () => {
  assert.equal((await plan('gitlab', page)).path, '../.gitlab-ci.yml')
  assert.equal((await plan('gitlab', { ...page, '.gitlab-ci.yml': '' })).path, '../.gitlab/inxt-shop.yml')
  assert.deepEqual(parse((await plan('github', page, { productionBranch: '1.10' })).text).on.push.branches, [
    '1.10',
  ])
  await assert.rejects(plan('gitlab', page, { productionBranch: 'a"||"b' }), /cannot be written/)
  await assert.rejects(plan('github', page, { encrypt: true }), /encrypted site/)
})

test("a workflow has the project's Node.js if inxt runs on it, a locale and Git LFS", async () => {
  const engines = (node: string) => ({ 'package.json': JSON.stringify({ engines: { node } }) })
  const rows: [files: Record<string, string>, tag: string, isNoted?: boolean][] = [
    [{}, '26-trixie'],
    [{ '.nvmrc': '# pinned\nv26.11.1\r\n', ...engines('>=18') }, '26.11.1-trixie'],
    [{ '.nvmrc': '27', 'site/.nvmrc': 'lts/jod' }, '26-trixie', true],
    [{ '.tool-versions': 'ruby 3\nnodejs 26.1.0' }, '26.1.0-trixie'],
    [{ '.nvmrc': 'lts/*\n' }, 'lts-trixie'],
    [{ '.nvmrc': 'lts/lithium' }, '26-trixie'],
    [engines('>=18'), '26-trixie'],
    [engines('^20.19 || ^22.12'), '26-trixie', true],
    [engines('>=27 <28'), '27-trixie'],
    [{ '.node-version': '18.12.0' }, '26-trixie', true],
    [{ '.nvmrc': '$(id)' }, '26-trixie', true],
  ]
  for (const [files, tag, isNoted = false] of rows) {
    const { text, notes } = await plan('github', { ...page, ...files })
    const { env, jobs } = parse(text)
    assert.deepEqual([jobs.production.container, notes.length > 0], [`node:${tag}`, isNoted])
    assert.deepEqual([env.LANG, jobs.production.steps[1].with.lfs], ['C.UTF-8', true])
  }
})

test("a preview at GitLab starts no pipeline without the team's jobs", async () => {
  for (const [pipeline, hasRequestRule] of [
    ['test: { script: a } # before a merge request', false],
    ['test: { script: a, only: [merge_requests] }', true],
  ] as const) {
    const [, file] = await gitlabParts({ ...page, '.gitlab-ci.yml': pipeline })
    const { stage, rules } = file['preview-shop']
    assert.deepEqual([file.workflow, stage], [undefined, '.post'])
    assert.equal(JSON.stringify(rules).includes('$CI_MERGE_REQUEST_IID'), hasRequestRule)
  }
  assert.equal((await gitlabParts(page))[1].workflow.rules[0].if, '$CI_MERGE_REQUEST_IID')
})

test('a run that is started by hand passes its options to the command', async () => {
  const { on, jobs } = parse((await plan('github', page)).text)
  const { run, env } = jobs.production.steps.at(-1)
  assert.deepEqual(Object.keys(on.workflow_dispatch.inputs), ['PUBLISH_OPTIONS'])
  assert.equal(jobs.production.if, "github.ref == 'refs/heads/main'")
  assert.match(env.PUBLISH_OPTIONS, /inputs\.PUBLISH_OPTIONS/)
  const [{ spec }, { 'publish-shop': job }] = await gitlabParts(page)
  const { script, before_script, variables } = job
  assert.equal(spec.inputs.PUBLISH_OPTIONS.default, '')
  assert.deepEqual(variables.PUBLISH_OPTIONS, { value: '$[[ inputs.PUBLISH_OPTIONS ]]', expand: false })
  const PUBLISH_OPTIONS = '--allow /* ;echo $(echo) $PATH'
  const commands = ['inxt() { printf "%s " "$@"; }', before_script.at(-1), ...script].join('\n')
  assert.equal(
    execFileSync('/bin/sh', ['-c', commands], { env: { PUBLISH_OPTIONS }, encoding: 'utf8' }),
    `publish --production --yes ${PUBLISH_OPTIONS} `,
  )
  for (const command of [run, script[0]]) assert.match(command, /^inxt publish .* \$PUBLISH_OPTIONS$/)
})

test('adding the production branch keeps the rest of inxt.json', () => {
  for (const [before, after] of [
    ['{}', '{"productionBranch": "live"}'],
    ['// {\r\n{\r\n\t"name": "a"}', '// {\r\n{\r\n\t"productionBranch": "live",\r\n\t"name": "a"}'],
    ['{/* 😀 */"productionBranch" : "main"}', '{/* 😀 */"productionBranch": "live"}'],
  ] as const)
    assert.equal(withEntry(before, 'productionBranch', 'live'), after)
})
