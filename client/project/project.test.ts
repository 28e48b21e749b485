import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { detectSite } from './generators.ts'
import { parseProject } from './project-file.ts'

test('the usual generators are recognised by their files', () => {
  const kit = { devDependencies: { '@sveltejs/adapter-static': '3' }, scripts: { build: 'vite build' } }
  const rows: [files: string, packageJson: object | undefined, expected: string | undefined][] = [
    ['vite.config.ts package-lock.json', { scripts: { build: 'vite build' } }, 'Vite dist npm run build'],
    ['vite.config.js', {}, 'Vite dist npx vite build'],
    ['vite.config.ts svelte.config.js pnpm-lock.yaml', kit, 'SvelteKit build pnpm run build'],
    // Without the static adapter it is a server, and Vite's folder is as good a guess.
    ['vite.config.ts svelte.config.js', {}, 'Vite dist npx vite build'],
    ['next.config.mjs yarn.lock', { scripts: { build: 'next build' } }, 'Next.js out yarn run build'],
    ['astro.config.mjs', undefined, 'Astro dist npx astro build'],
    ['docusaurus.config.ts', undefined, 'Docusaurus build npx docusaurus build'],
    ['hugo.toml content/', undefined, 'Hugo public hugo --minify'],
    ['config.toml archetypes/', undefined, 'Hugo public hugo --minify'],
    ['eleventy.config.js', undefined, 'Eleventy _site npx @11ty/eleventy'],
    ['.eleventy.js', undefined, 'Eleventy _site npx @11ty/eleventy'],
    ['index.html dist/', undefined, 'none . none'],
    ['README.md public/', undefined, 'none public none'],
    ['README.md', undefined, undefined],
  ]
  for (const [files, packageJson, expected] of rows) {
    const found = detectSite({ names: new Set(files.split(' ')), packageJson })
    const text = found && `${found.generator ?? 'none'} ${found.folder} ${found.build ?? 'none'}`
    assert.equal(text, expected, files)
  }
})

test('a project file is read, and each error is reported', () => {
  const whole = {
    folder: 'dist',
    name: 'mysite',
    build: 'npm run build',
    ignore: ['*.map'],
    network: 'example',
    suffix: 'inxt.example.org',
  }
  assert.deepEqual(parseProject(JSON.stringify(whole), 'inxt.json'), whole)
  const rows: [text: string, says: RegExp][] = [
    ['{', /JSON/],
    ['[]', /not a JSON object/],
    ['{"folders":"x","name":1}', /"folders" is unknown.*\ninxt.json: "name" must be a text/],
    ['{"ignore":"*.map"}', /"ignore" must be a list/],
    ['{"build":""}', /"build" must be a text/],
  ]
  for (const [text, says] of rows)
    assert.throws(
      () => parseProject(text, 'inxt.json'),
      error => isFault(error, 'config/invalid') && says.test(error.message),
      text,
    )
})
