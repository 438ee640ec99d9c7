package dev.sm.architecture.plants.unguardedcontroller.keyvalue;

import org.springframework.web.bind.annotation.RestController;

@RestController
class Bad {

}
