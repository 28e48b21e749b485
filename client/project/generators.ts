// Recognises the generator of a site by its files, to know the folder that it writes and the command that starts it.

export interface ProjectFiles {
  /** These are the entries of the project's folder. Names of folders end with '/'. */
  readonly names: ReadonlySet<string>
  readonly packageJson: PackageJson | undefined
}

interface PackageJson {
  readonly scripts?: Readonly<Record<string, string>>
  readonly dependencies?: Readonly<Record<string, string>>
  readonly devDependencies?: Readonly<Record<string, string>>
}

export interface DetectedSite {
  /** It is undefined for a folder with finished pages. */
  readonly generator: string | undefined
  readonly folder: string
  readonly build: string | undefined
  /** `inxt init` prints this sentence. */
  readonly note?: string
}

interface Generator {
  readonly name: string
  /** One entry of the project's folder must match. */
  readonly files: RegExp
  readonly folder: string
  readonly command: string
  /** Package that must be among the dependencies, too. */
  readonly needs?: string
  readonly note?: string
}

/** The order matters, because SvelteKit and others contain a configuration of Vite. */
const generators: readonly Generator[] = [
  {
    name: 'SvelteKit',
    files: /^svelte\.config\.[cm]?[jt]s$/,
    needs: '@sveltejs/adapter-static',
    folder: 'build',
    command: 'npx vite build',
  },
  {
    name: 'Next.js',
    files: /^next\.config\.[cm]?[jt]s$/,
    folder: 'out',
    command: 'npx next build',
    note: "The configuration of Next.js must contain output: 'export'.",
  },
  { name: 'Astro', files: /^astro\.config\.[cm]?[jt]s$/, folder: 'dist', command: 'npx astro build' },
  {
    name: 'Docusaurus',
    files: /^docusaurus\.config\.[cm]?[jt]s$/,
    folder: 'build',
    command: 'npx docusaurus build',
  },
  {
    name: 'Eleventy',
    files: /^(\.eleventy\.js|eleventy\.config\.[cm]?js)$/,
    folder: '_site',
    command: 'npx @11ty/eleventy',
  },
  { name: 'Vite', files: /^vite\.config\.[cm]?[jt]s$/, folder: 'dist', command: 'npx vite build' },
  { name: 'Hugo', files: /^hugo\.(toml|ya?ml|json)$/, folder: 'public', command: 'hugo --minify' },
]

/** Lock files, and how their program runs a script. */
const runners = [
  ['pnpm-lock.yaml', 'pnpm run'],
  ['yarn.lock', 'yarn run'],
  ['bun.lock', 'bun run'],
] as const

/** Finished pages are often in one of these folders. '.' is the project itself. */
const finished = ['dist/', 'build/', 'public/', '_site/', 'site/', 'out/', 'www/']

/** Returns undefined if nothing looks like a site. */
export function detectSite({ names, packageJson }: ProjectFiles): DetectedSite | undefined {
  const packages = { ...packageJson?.dependencies, ...packageJson?.devDependencies }
  const all = [...names]
  // Earlier versions of Hugo call the file config.toml, as other programs do.
  const isOldHugo = names.has('config.toml') && names.has('archetypes/')
  const found = generators.find(
    ({ name, files, needs }) =>
      (all.some(file => files.test(file)) && (needs === undefined || Object.hasOwn(packages, needs))) ||
      (name === 'Hugo' && isOldHugo),
  )
  if (found !== undefined) {
    const { name, folder, command, note } = found
    const [, runner] = runners.find(([file]) => names.has(file)) ?? ['', 'npm run']
    const build = packageJson?.scripts?.['build'] === undefined ? command : `${runner} build`
    return { generator: name, folder, build, ...(note !== undefined && { note }) }
  }
  if (names.has('index.html')) return { generator: undefined, folder: '.', build: undefined }
  const folder = finished.find(name => names.has(name))
  if (folder === undefined) return undefined
  return { generator: undefined, folder: folder.slice(0, -1), build: undefined }
}
