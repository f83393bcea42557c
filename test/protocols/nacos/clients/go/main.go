// The driver of nacos-sdk-go. ../driver.ts describes its input and output.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

type command struct {
	Op, Name, Group, Content, Md5, BetaIps string
	Port                                   uint64
	Ports                                  []uint64
	Persistent                             bool
}

type object = map[string]any

var (
	config config_client.IConfigClient
	naming naming_client.INamingClient
)

func main() {
	connect()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var c command
		check(json.Unmarshal(lines.Bytes(), &c))
		if result, err := run(c); err != nil {
			emit(object{"error": err.Error()})
		} else {
			emit(object{"result": result})
		}
	}
}

func connect() {
	options := vo.NacosClientParam{ClientConfig: &constant.ClientConfig{
		AppName:              os.Getenv("APP"),
		Username:             os.Getenv("USERNAME"),
		Password:             os.Getenv("PASSWORD"),
		AppConnLabels:        map[string]string{"tier": os.Getenv("TIER")},
		CacheDir:             "cache",
		LogDir:               "log",
		AppendToStdout:       true,
		UpdateCacheWhenEmpty: true,
	}}
	for _, address := range strings.Split(os.Getenv("SERVERS"), ",") {
		host, digits, err := net.SplitHostPort(address)
		check(err)
		port, err := strconv.ParseUint(digits, 10, 16)
		check(err)
		options.ServerConfigs = append(options.ServerConfigs, constant.ServerConfig{IpAddr: host, Port: port})
	}
	var err error
	config, err = clients.NewConfigClient(options)
	check(err)
	naming, err = clients.NewNamingClient(options)
	check(err)
}

func run(c command) (any, error) {
	document := vo.ConfigParam{DataId: c.Name, Group: c.Group, Content: c.Content, CasMd5: c.Md5, BetaIps: c.BetaIps}
	switch c.Op {
	case "get":
		return config.GetConfig(document)
	case "publish":
		return config.PublishConfig(document)
	case "remove":
		return config.DeleteConfig(document)
	case "listen":
		document.OnChange = func(_, _, _, content string) { emit(object{"document": c.Name, "content": content}) }
		return true, config.ListenConfig(document)
	case "search":
		page, err := config.SearchConfig(vo.SearchConfigParam{Search: "blur", DataId: c.Name, Group: c.Group})
		if err != nil {
			return nil, err
		}
		names := []string{}
		for _, item := range page.PageItems {
			names = append(names, item.DataId)
		}
		return names, nil
	case "register":
		return naming.RegisterInstance(instance(c, c.Port))
	case "batch":
		batch := vo.BatchRegisterInstanceParam{ServiceName: c.Name, GroupName: c.Group}
		for _, port := range c.Ports {
			batch.Instances = append(batch.Instances, instance(c, port))
		}
		return naming.BatchRegisterInstance(batch)
	case "deregister":
		return naming.DeregisterInstance(vo.DeregisterInstanceParam{
			ServiceName: c.Name, GroupName: c.Group, Ip: "127.0.0.1", Port: c.Port, Ephemeral: !c.Persistent,
		})
	case "instances":
		return naming.SelectAllInstances(vo.SelectAllInstancesParam{ServiceName: c.Name, GroupName: c.Group})
	case "subscribe":
		notify := func(hosts []model.Instance, _ error) {
			emit(object{"service": c.Name, "hosts": append([]model.Instance{}, hosts...)})
		}
		return true, naming.Subscribe(&vo.SubscribeParam{ServiceName: c.Name, GroupName: c.Group, SubscribeCallback: notify})
	case "services":
		list, err := naming.GetAllServicesInfo(vo.GetAllServiceInfoParam{GroupName: c.Group, PageNo: 1, PageSize: 100})
		return list.Doms, err
	case "close":
		config.CloseClient()
		naming.CloseClient()
		return true, nil
	}
	return nil, fmt.Errorf("unknown command %q", c.Op)
}

func instance(c command, port uint64) vo.RegisterInstanceParam {
	return vo.RegisterInstanceParam{
		ServiceName: c.Name, GroupName: c.Group, Ip: "127.0.0.1", Port: port, Ephemeral: !c.Persistent,
		Weight: 2.5, Enable: true, Healthy: true, Metadata: map[string]string{"app": os.Getenv("APP")},
	}
}

func emit(message object) {
	line, err := json.Marshal(message)
	check(err)
	fmt.Printf("> %s\n", line)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
