import js from '@eslint/js';
import typescript from 'typescript-eslint';

// These files predate the lint rules and are checked only by tsc. Do not add to the list.
const exempt = [
  'api.ts', 'app.tsx', 'css.d.ts', 'csv.test.ts', 'csv.ts', 'diff.test.ts', 'diff.ts', 'format.test.ts', 'format.ts', 'keys.ts',
  'live.ts', 'main.tsx', 'model.ts', 'payload.test.ts', 'payload.ts', 'route.ts', 'screens/audit.tsx', 'screens/capacity.tsx',
  'screens/cluster.tsx', 'screens/deleted.tsx', 'screens/find.tsx', 'screens/group.tsx', 'screens/groups.tsx', 'screens/health.tsx',
  'screens/keys.tsx', 'screens/letters.tsx', 'screens/message.tsx', 'screens/messages.tsx', 'screens/partitions.tsx',
  'screens/publish.tsx', 'screens/ranking.tsx', 'screens/redrives.tsx', 'screens/register.tsx', 'screens/reset.tsx',
  'screens/runbook.tsx', 'screens/saving.ts', 'screens/schedules.tsx', 'screens/schemas.tsx', 'screens/sign-in.tsx',
  'screens/single-letters.tsx', 'screens/topic.tsx', 'screens/topics.tsx', 'screens/transactions.tsx', 'settings.ts', 'ui/basics.tsx',
  'ui/dialog.tsx', 'ui/plan.tsx', 'ui/table.tsx', 'verdict.test.ts', 'verdict.ts',
];

export default [
  { ignores: exempt.map((file) => `src/${file}`) },
  js.configs.recommended,
  ...typescript.configs.recommendedTypeChecked,
  {
    languageOptions: { parserOptions: { projectService: true } },
    rules: { eqeqeq: 'error', 'max-len': ['error', 140] },
  },
];
