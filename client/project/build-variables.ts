// The variables that Netlify, Vercel and Cloudflare give to a build.

import type { VersionSource } from '../publish/version-notes.ts'
import type { Framework } from './detect-framework.ts'

/** Where the result of a build will be. The URLs have no final slash. */
export interface Deployment extends Pick<VersionSource, 'branch' | 'commit'> {
  readonly siteUrl: string
  /** Same as `siteUrl`, except for a preview. */
  readonly url: string
}

type Variables = Record<string, string | undefined>

/** If NETLIFY or VERCEL is set, these packages write a server that runs only at that host. */
const adapting =
  /^(@sveltejs\/kit|nuxt|next|gatsby|nitro|nitropack|vinxi|@analogjs\/platform|@solidjs\/start)$/
const markerFor = ({ packages }: Framework, value: string): string | undefined =>
  [...packages].some(name => adapting.test(name)) ? undefined : value

export function netlifyVariables(context: string, at: Deployment, framework: Framework): Variables {
  return {
    NETLIFY: markerFor(framework, 'true'),
    CONTEXT: context,
    URL: at.siteUrl,
    DEPLOY_URL: at.url,
    DEPLOY_PRIME_URL: at.url,
    SITE_NAME: new URL(at.siteUrl).hostname.split('.')[0],
    BRANCH: at.branch,
    HEAD: at.branch,
    COMMIT_REF: at.commit,
    PULL_REQUEST: `${context === 'deploy-preview'}`,
  }
}

/** Frameworks pass only variables with their prefix on to the browser. */
const publicPrefixes: Readonly<Record<string, string>> = {
  next: 'NEXT_PUBLIC_',
  nuxt: 'NUXT_ENV_',
  astro: 'PUBLIC_',
  gatsby: 'GATSBY_',
  'react-scripts': 'REACT_APP_',
  vite: 'VITE_',
}

export function vercelVariables(environment: string, at: Deployment, framework: Framework): Variables {
  const own = {
    VERCEL_ENV: ['production', 'development'].includes(environment) ? environment : 'preview',
    VERCEL_TARGET_ENV: environment,
    VERCEL_URL: new URL(at.url).host,
    VERCEL_BRANCH_URL: new URL(at.url).host,
    VERCEL_PROJECT_PRODUCTION_URL: new URL(at.siteUrl).host,
    VERCEL_GIT_COMMIT_REF: at.branch,
    VERCEL_GIT_COMMIT_SHA: at.commit,
  }
  const prefix = Object.entries(publicPrefixes).find(([name]) => framework.packages.has(name))?.[1] ?? ''
  const prefixed = Object.entries(own).map(([name, value]) => [prefix + name, value])
  return { VERCEL: markerFor(framework, '1'), ...own, ...Object.fromEntries(prefixed) }
}

export function pagesVariables({ url, branch, commit }: Deployment): Variables {
  return { CF_PAGES: '1', CF_PAGES_URL: url, CF_PAGES_BRANCH: branch, CF_PAGES_COMMIT_SHA: commit }
}

/** Cloudflare's plugin for Vite chooses the environment by CLOUDFLARE_ENV. */
export function workerVariables(env: string | undefined, { branch, commit }: Deployment): Variables {
  return { CLOUDFLARE_ENV: env, WORKERS_CI_BRANCH: branch, WORKERS_CI_COMMIT_SHA: commit }
}
