import { readFileSync } from 'node:fs';
import { installJavaLibrary, lightJvm, maven } from '../../../clients/languages.js';
import { runOrThrow } from '../../../compat/processes.js';
import { Page } from '../../../docs/page.js';
import { dependenciesOf } from '../../../support/java.js';
import { faults, here, project, type Recipe } from '../recipe.js';

type Step = () => Promise<unknown>;

const page = new Page('docs/guides/spring-boot.md');
const read = (name: string) => readFileSync(here(name), 'utf8');
const java = `exec java ${lightJvm.join(' ')}`;
const shell = (cwd: string, ...lines: string[]) => runOrThrow(['sh', '-ec', lines.join('\n')], { cwd });

function once(step: Step): Step {
  let result: Promise<unknown> | undefined;
  return () => (result ??= step());
}

function springRecipes(parent: string, installLibrary: Step): Recipe[] {
  const recipe = (name: string, pom: string, source: string): Recipe => {
    const cwd = project(parent, {
      'pom.xml': pom,
      'src/main/java/example/Greeter.java': source,
      'src/main/java/example/Faults.java': faults('Faults.java'),
      'src/main/resources/application.properties': page.blocks('properties')[0],
    });
    const quiet = '--logging.level.org.apache.catalina=off';
    return {
      name,
      build: () => installLibrary().then(() => maven(cwd, 'compile', 'dependency:copy-dependencies')),
      start: () => `${java} -cp '${cwd}/target/classes:${cwd}/target/dependency/*' example.Greeter ${quiet}`,
    };
  };
  const [pom, source = ''] = [read('spring/pom.xml'), page.blocks('java', 'Spring Boot')[0]];
  return [
    recipe('Spring Boot 4', pom, source),
    recipe(
      'Spring Boot 3',
      pom.replace(/(?<=<version>)[^<]+/, '3.5.16'),
      source.replace('tools.jackson', 'com.fasterxml.jackson'),
    ),
  ];
}

/** Changes a deployment, and waits until Tomcat has logged the message once more. */
function untilLogged(change: string, message: string): string {
  const count = `$(cat logs/catalina.* | grep '${message}' | wc -l)`;
  return `before=${count}; ${change}; while [ ${count} = $before ]; do sleep 0.5; done`;
}

/** GlassFish descends from Tomcat, and must not be taken for it. */
function glassFish(war: string, packWar: Step): Recipe {
  const opens = ['base/java.lang', 'base/java.io', 'base/java.util', 'base/sun.nio.fs', 'naming/javax.naming.spi'];
  const options = opens.map((name) => `--add-opens java.${name}=ALL-UNNAMED`).join(' ');
  let jars: string[] = [];
  return {
    name: 'GlassFish',
    notApplicable: { restart: 'The library cannot drain before this container stops; `quorate run` does that.' },
    async build() {
      await packWar();
      jars = await dependenciesOf(here('glassfish'));
    },
    start: () =>
      `${java} ${options} -Djava.io.tmpdir="$PWD" -cp '${jars.join(':')}' '${here('glassfish/Launcher.java')}' '${war}'`,
  };
}

function serverRecipes(parent: string, installLibrary: Step): Recipe[] {
  const [greeter = ''] = new Page('docs/guides/java.md').blocks('java', 'A complete program');
  const cwd = project(parent, {
    'pom.xml': read('servlets/pom.xml'),
    'Routes.java': read('servlets/Routes.java'),
    'Manual.java': read('servlets/Manual.java'),
    'Embedded.java': read('servlets/Embedded.java').replace(
      "// The guide's code",
      page.blocks('java', 'Jetty').join(''),
    ),
    'Startup.java': page.blocks('java', 'Tomcat')[0],
    'Greeter.java': greeter.replace('byte[] body', 'PathFaults.inject(path); $&'),
    'PathFaults.java': faults('PathFaults.java'),
  });
  const compile = once(async () => {
    await installLibrary();
    await maven(cwd, 'dependency:copy-dependencies', '-DoutputDirectory=lib');
    await shell(
      cwd,
      "javac -cp 'lib/*' -d classes *.java",
      'mkdir tomcat',
      'tar -xf lib/tomcat-*.tar.gz -C tomcat --strip-components 1',
      `cp '${here('servlets/server.xml')}' tomcat/conf`,
    );
  });
  const packWar = async (listener: string) => {
    const classes = [listener, 'Routes', 'PathFaults'].map((each) => `classes/example/${each}.class`);
    await compile();
    await shell(
      cwd,
      `mkdir -p ${listener}/WEB-INF`,
      `cp --parents lib/quorate-* lib/gson-* ${classes.join(' ')} ${listener}/WEB-INF`,
      `jar -cf ${listener}.war -C ${listener} .`,
    );
  };
  const tomcat = (name: string, listener: string): Recipe => {
    const deploy = `cp '${cwd}/${listener}.war' next && mv next webapps/ROOT.war`;
    const reload = untilLogged('touch conf/web.xml', 'Reloading .* is completed');
    const replace = untilLogged(deploy, 'Deployment of .* has finished');
    return {
      name,
      env: { CATALINA_HOME: `${cwd}/tomcat` },
      build: () => packWar(listener),
      start: ({ port }) => `
        mkdir -p webapps logs temp && cp -r "$CATALINA_HOME/conf" . && ${deploy}
        export CATALINA_BASE="$PWD" CATALINA_OPTS='${lightJvm.join(' ')} -Dport=${port}'
        exec "$CATALINA_HOME/bin/catalina.sh" run`,
      // The manual listener registers before a new application has routes, which the library warns about.
      redeployments: listener === 'Manual' ? [reload] : [reload, replace],
    };
  };
  const main = (name: string) => () => `${java} -cp '${cwd}/classes:${cwd}/lib/*' example.${name}`;
  return [
    tomcat('Tomcat', 'Startup'),
    tomcat('Tomcat, drain in contextDestroyed', 'Manual'),
    glassFish(`${cwd}/Manual.war`, () => packWar('Manual')),
    { name: 'Jetty', build: compile, start: main('Embedded') },
    { name: 'JDK server, process 1', isProcess1: true, build: compile, start: main('Greeter') },
  ];
}

export function javaRecipes(parent: string): Recipe[] {
  const installLibrary = once(() => installJavaLibrary(parent));
  return [...serverRecipes(parent, installLibrary), ...springRecipes(parent, installLibrary)];
}
