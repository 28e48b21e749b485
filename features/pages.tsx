// The features that add to the dashboard's page. dashboard/page/feature-pages.tsx describes what they export.

export {}
