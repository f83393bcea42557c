import { cpSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { installJavaLibrary, lightJvm, maven } from '../../../clients/languages.js';
import { Page } from '../../../docs/page.js';
import { faults, here, project, type Recipe } from '../recipe.js';

export function springRecipe(parent: string): Recipe {
  const page = new Page('docs/guides/spring-boot.md');
  const cwd = project(parent, {
    'src/main/java/example/Greeter.java': page.blocks('java')[0],
    'src/main/java/example/Faults.java': faults('Faults.java'),
    'src/main/resources/application.properties': page.blocks('properties')[0],
  });
  cpSync(here('spring/pom.xml'), path.join(cwd, 'pom.xml'));
  const build = async () => {
    await installJavaLibrary(parent);
    await maven(cwd, 'compile', 'dependency:build-classpath', '-Dmdep.outputFile=classpath');
  };
  const classpath = () => `${cwd}/target/classes:${readFileSync(path.join(cwd, 'classpath'), 'utf8')}`;
  const quiet = '--logging.level.org.apache.catalina=off';
  return {
    name: 'Spring Boot',
    build,
    start: () => `exec java ${lightJvm.join(' ')} -cp '${classpath()}' example.Greeter ${quiet}`,
  };
}
