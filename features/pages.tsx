// The features that add to the dashboard's page. dashboard/page/page-parts.tsx describes what they export.

export * as containers from './containers/pages.tsx'
export * as discovery from './discovery/pages.tsx'
export * as partners from './partners/pages.tsx'
export * as payments from './payments/pages.tsx'
export * as stores from './stores/pages.tsx'
