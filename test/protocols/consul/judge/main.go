package main

import (
	"fmt"
	"os"

	"github.com/hashicorp/consul/command"
	ccli "github.com/hashicorp/consul/command/cli"
	"github.com/mitchellh/cli"
)

func main() {
	ui := &ccli.BasicUI{BasicUi: cli.BasicUi{Writer: os.Stdout, ErrorWriter: os.Stderr}}
	program := cli.NewCLI("consul", "")
	program.Args = os.Args[1:]
	program.Commands = command.RegisteredCommands(ui)
	code, err := program.Run()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	os.Exit(code)
}
